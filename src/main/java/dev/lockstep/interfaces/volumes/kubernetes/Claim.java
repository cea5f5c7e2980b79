package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/// A PersistentVolumeClaim, as received from the Kubernetes API server.
record Claim(JsonNode object) implements KubernetesObject {
    /// The key of the volume label that identifies the volume's claim. The value has the form `NAMESPACE/NAME`.
    static final String LABEL = "claim";
    /// The key of the volume label that contains the creation time of the volume's claim.
    static final String CREATED_LABEL = "claimed";

    private static final int ID_LENGTH = 8;
    private static final List<String> SHARED_MODES = List.of("ReadWriteMany", "ReadOnlyMany");

    /// Returns the claims that are waiting for this driver to provision a volume. Kubernetes adds the provisioner
    /// annotation to a claim when it finds no matching volume.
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

    String className() {
        return object.at("/spec/storageClassName").asString("");
    }

    /// Returns the name for the claim's PersistentVolume. The name depends only on the claim, so two drivers that
    /// provision the claim concurrently cannot create two PersistentVolumes.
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

    /// Returns the requested access modes. ReadWriteMany comes first, because the kubelet uses the first mode in
    /// the list to mount the volume.
    List<String> accessModes() {
        return SHARED_MODES.stream().filter(askedModes()::contains).toList();
    }

    private Set<String> askedModes() {
        return Set.copyOf(object.at("/spec/accessModes")
                .valueStream()
                .map(JsonNode::asString)
                .toList());
    }

    /// Returns a one-line reason for the user if this driver cannot serve the claim.
    Optional<String> refusal() {
        JsonNode spec = object.path("spec");
        if (!SHARED_MODES.containsAll(askedModes())) {
            return Optional.of(
                    "ReadWriteOnce and ReadWriteOncePod are refused: every node writes to its own copy of the volume,"
                            + " and file locks do not apply across nodes. Concurrent writes would damage a database."
                            + " For shared files, request only ReadWriteMany. For a database, use another storage"
                            + " class");
        }
        if (spec.path("volumeMode").asString("").equals("Block")) {
            return Optional.of("volumeMode Block is refused: a Lockstep volume is a directory");
        }
        if (spec.hasNonNull("dataSource") || spec.hasNonNull("dataSourceRef")) {
            return Optional.of(
                    "a data source is refused: Lockstep creates only empty volumes. Use a pod to copy the files");
        }
        return spec.hasNonNull("selector")
                ? Optional.of("a selector is refused: a selector can only match an existing PersistentVolume, but"
                        + " Lockstep creates a new volume for the claim")
                : Optional.empty();
    }

    /// Returns a Kubernetes ObjectReference to this claim.
    Map<String, String> reference() {
        return Map.of(
                "apiVersion", "v1",
                "kind", "PersistentVolumeClaim",
                "namespace", namespace(),
                "name", name(),
                "uid", uid());
    }
}
