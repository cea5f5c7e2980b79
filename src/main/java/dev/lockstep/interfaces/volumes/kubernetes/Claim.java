package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/// A PersistentVolumeClaim, as the API server has sent it.
record Claim(JsonNode object) {
    /// The label of a volume that names its claim, as `NAMESPACE/NAME`.
    static final String LABEL = "claim";
    /// The label with the time at which that claim was created.
    static final String CREATED_LABEL = "claimed";

    private static final int ID_LENGTH = 8;
    private static final List<String> SHARED_MODES = List.of("ReadWriteMany", "ReadOnlyMany");

    /// The claims that wait for this driver. Kubernetes annotates a claim once it has found no volume that fits.
    static List<Claim> waiting(KubernetesApi api) throws IOException, InterruptedException {
        return api.list("/api/v1/persistentvolumeclaims", Claim::isWaiting).stream()
                .map(Claim::new)
                .toList();
    }

    private static boolean isWaiting(JsonNode object) {
        JsonNode provisioner = object.at("/metadata/annotations").path("volume.kubernetes.io/storage-provisioner");
        return provisioner.asString("").equals(KubernetesDriver.NAME)
                && object.at("/spec/volumeName").asString("").isEmpty()
                && !object.path("metadata").hasNonNull("deletionTimestamp");
    }

    String namespace() {
        return object.at("/metadata/namespace").asString("");
    }

    String name() {
        return object.at("/metadata/name").asString("");
    }

    String uid() {
        return object.at("/metadata/uid").asString("");
    }

    String className() {
        return object.at("/spec/storageClassName").asString("");
    }

    /// The same for every controller, so only one of them creates it.
    String persistentVolumeName() {
        return "pvc-" + uid();
    }

    /// @throws IllegalArgumentException if the claim's name is too long
    VolumeName newVolume() {
        return new VolumeName(qualifiedName() + "-" + uid().substring(0, ID_LENGTH));
    }

    String qualifiedName() {
        return namespace() + "/" + name();
    }

    Map<String, String> labels() {
        return Map.of(
                LABEL,
                qualifiedName(),
                CREATED_LABEL,
                object.at("/metadata/creationTimestamp").asString(""));
    }

    /// ReadWriteMany comes first: the kubelet mounts by the first mode.
    List<String> accessModes() {
        return SHARED_MODES.stream().filter(askedModes()::contains).toList();
    }

    private Set<String> askedModes() {
        return Set.copyOf(object.at("/spec/accessModes")
                .valueStream()
                .map(JsonNode::asString)
                .toList());
    }

    /// Why the claim gets no volume, a line for people.
    Optional<String> refusal() {
        JsonNode spec = object.path("spec");
        if (!SHARED_MODES.containsAll(askedModes())) {
            return Optional.of(
                    "ReadWriteOnce and ReadWriteOncePod are refused: every node writes its own copy, and locks"
                            + " do not reach other nodes, which would damage a database. For files that pods share, ask for"
                            + " ReadWriteMany alone; for a database, use another storage class");
        }
        if (spec.path("volumeMode").asString("").equals("Block")) {
            return Optional.of("volumeMode Block is refused: a volume of Lockstep is a directory");
        }
        if (spec.hasNonNull("dataSource") || spec.hasNonNull("dataSourceRef")) {
            return Optional.of("a data source is refused: Lockstep makes empty volumes. Copy the files in a pod");
        }
        return spec.hasNonNull("selector")
                ? Optional.of("a selector is refused: it only chooses among PersistentVolumes that exist")
                : Optional.empty();
    }

    /// An ObjectReference.
    Map<String, String> reference() {
        return Map.of(
                "apiVersion", "v1",
                "kind", "PersistentVolumeClaim",
                "namespace", namespace(),
                "name", name(),
                "uid", uid());
    }
}
