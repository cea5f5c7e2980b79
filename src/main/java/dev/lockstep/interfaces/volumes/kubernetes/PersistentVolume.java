package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/// A PersistentVolume of this driver, as the API server has sent it.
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

    /// The object to create. Kubernetes binds it to the claim.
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

    /// The name of its volume. If a person wrote the object, it may be malformed.
    String handle() {
        return object.at("/spec/csi/volumeHandle").asString("");
    }

    /// Whether its claim is deleted, and its files are to follow. Never for an object that a person wrote.
    boolean isToBeRemoved() {
        return object.at("/status/phase").asString("").equals("Released")
                && object.at("/spec/persistentVolumeReclaimPolicy").asString("").equals("Delete")
                && object.at("/metadata/annotations").path(MAKER).asString("").equals(KubernetesDriver.NAME)
                && !object.path("metadata").hasNonNull("deletionTimestamp");
    }

    /// An ObjectReference.
    Map<String, String> reference() {
        return Map.of("apiVersion", "v1", "kind", "PersistentVolume", "name", name(), "uid", uid());
    }
}
