package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// A PersistentVolume of this driver, as received from the Kubernetes API server.
record PersistentVolume(JsonNode object) implements KubernetesObject {
    static final String COLLECTION = "/api/v1/persistentvolumes";

    private static final String MAKER = "pv.kubernetes.io/provisioned-by";

    /// Keeps a deleted object until its volume is removed. Otherwise, deleting the PersistentVolume before its
    /// claim would leave the volume behind, and the next claim with the same name would get its files.
    static final String FINALIZER = "lockstep.dev/volume-removal";

    static List<PersistentVolume> list(KubernetesApi api) throws IOException, InterruptedException {
        return api
                .list(COLLECTION, one -> one.at("/spec/csi/driver").asString("").equals(KubernetesDriver.NAME))
                .stream()
                .map(PersistentVolume::new)
                .toList();
    }

    /// Returns the definition of a new PersistentVolume for a claim. Kubernetes binds the new object to the
    /// claim.
    static Map<String, Object> describe(Claim claim, JsonNode storageClass, VolumeName volume) {
        Map<String, Object> source = Map.of(
                "driver", KubernetesDriver.NAME,
                "volumeHandle", volume.text(),
                "volumeAttributes",
                        storageClass
                                .path("parameters")
                                .asOptional()
                                .<Object>map(all -> all)
                                .orElse(Map.of()));
        Map<String, Object> spec = Map.of(
                "storageClassName", claim.className(),
                "accessModes", claim.accessModes(),
                "capacity", Map.of("storage", claim.object().at("/spec/resources/requests/storage")),
                "persistentVolumeReclaimPolicy",
                        storageClass.path("reclaimPolicy").asString("Delete"),
                "mountOptions", storageClass.path("mountOptions").valueStream().toList(),
                "claimRef", claim.reference(),
                "csi", source);
        Map<String, Object> metadata = Map.of(
                "name",
                claim.persistentVolumeName(),
                "annotations",
                Map.of(MAKER, KubernetesDriver.NAME),
                "finalizers",
                List.of(FINALIZER));
        return Map.of("metadata", metadata, "spec", spec);
    }

    String path() {
        return COLLECTION + "/" + name();
    }

    /// Returns the name of the Lockstep volume. The name may be malformed if the object was written by hand.
    String handle() {
        return object.at("/spec/csi/volumeHandle").asString("");
    }

    /// Returns whether the claim was deleted and the reclaim policy requires the files to be deleted too. Always
    /// returns false for a PersistentVolume that this driver did not provision.
    boolean isToBeRemoved() {
        return phase().equals("Released") && ownsFiles();
    }

    private boolean ownsFiles() {
        return object.at("/spec/persistentVolumeReclaimPolicy").asString("").equals("Delete")
                && object.at("/metadata/annotations").path(MAKER).asString("").equals(KubernetesDriver.NAME);
    }

    private String phase() {
        return object.at("/status/phase").asString("");
    }

    boolean isBound() {
        return phase().equals("Bound");
    }

    boolean hasFinalizer() {
        return finalizers().contains(FINALIZER);
    }

    /// Returns whether the object should have the finalizer. Kubernetes allows no new finalizer on a deleted
    /// object. A deleted object needs the finalizer only as long as its claim may still release it.
    boolean needsFinalizer() {
        return ownsFiles() && (!isDeleted() || (hasFinalizer() && (isBound() || isToBeRemoved())));
    }

    /// Returns a copy of the object, with or without the finalizer.
    JsonNode withFinalizer(boolean isWanted) {
        ObjectNode copy = (ObjectNode) object.deepCopy();
        ArrayNode names = copy.withObjectProperty("metadata").putArray("finalizers");
        finalizers().stream().filter(name -> !name.equals(FINALIZER)).forEach(names::add);
        if (isWanted) {
            names.add(FINALIZER);
        }
        return copy;
    }

    private List<String> finalizers() {
        return object.at("/metadata/finalizers")
                .valueStream()
                .map(JsonNode::asString)
                .toList();
    }

    /// Returns a Kubernetes ObjectReference to this PersistentVolume.
    Map<String, String> reference() {
        return Map.of("apiVersion", "v1", "kind", "PersistentVolume", "name", name(), "uid", uid());
    }
}
