package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/// A PersistentVolume of this driver, as received from the Kubernetes API server.
record PersistentVolume(JsonNode object) {
    static final String COLLECTION = "/api/v1/persistentvolumes";

    private static final String MAKER = "pv.kubernetes.io/provisioned-by";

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
        Map<String, Object> metadata =
                Map.of("name", claim.persistentVolumeName(), "annotations", Map.of(MAKER, KubernetesDriver.NAME));
        return Map.of("metadata", metadata, "spec", spec);
    }

    String name() {
        return object.at("/metadata/name").asString("");
    }

    String uid() {
        return object.at("/metadata/uid").asString("");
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
        return object.at("/status/phase").asString("").equals("Released")
                && object.at("/spec/persistentVolumeReclaimPolicy").asString("").equals("Delete")
                && object.at("/metadata/annotations").path(MAKER).asString("").equals(KubernetesDriver.NAME)
                && !object.path("metadata").hasNonNull("deletionTimestamp");
    }

    /// Returns a Kubernetes ObjectReference to this PersistentVolume.
    Map<String, String> reference() {
        return Map.of("apiVersion", "v1", "kind", "PersistentVolume", "name", name(), "uid", uid());
    }
}
