package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// Creates and deletes the guards that make `kubectl drain` wait. A drain skips the pods of a DaemonSet, so the
/// Lockstep pod cannot hold it back. A guard is a pod that only sleeps, and a PodDisruptionBudget that forbids the
/// eviction of that pod. Every operation is idempotent. Thread-safe.
///
/// The Helm chart defines the pod in a PodTemplate. That object owns all guards, so they are deleted with the
/// chart. `kubectl drain` would also refuse, rather than wait for, a pod without an owner. If the template does
/// not exist, no guards are created.
final class DrainGuards {
    static final String NAME = "lockstep-drain-guard";

    private static final String NAME_LABEL = "app.kubernetes.io/name";
    private static final String MACHINE_LABEL = "lockstep.dev/machine";
    private static final String SELECTOR = "?labelSelector=app.kubernetes.io%2Fname%3D" + NAME;

    private final KubernetesApi api;

    DrainGuards(KubernetesApi api) {
        this.api = api;
    }

    /// Guards exactly the given machines.
    void keepOn(Set<String> machines) throws IOException, InterruptedException {
        Optional<JsonNode> template = api.find(inNamespace("/api/v1", "podtemplates/" + NAME));
        Set<String> wanted = template.isPresent() ? machines : Set.of();
        String budgets = inNamespace("/apis/policy/v1", "poddisruptionbudgets");
        String pods = inNamespace("/api/v1", "pods");
        // The budget comes first, because a pod without its budget would be evicted.
        for (String machine : deleteOthers(budgets, wanted)) {
            boolean _ = api.create(budgets, budget(machine, template.orElseThrow()));
        }
        for (String machine : deleteOthers(pods, wanted)) {
            boolean _ = api.create(pods, pod(machine, template.orElseThrow()));
        }
    }

    /// Deletes the guard objects of all other machines. A pod that has ended is deleted too, because a budget does
    /// not protect it. A pod ends, for example, when its machine shuts down.
    ///
    /// @return the wanted machines that have no object in this collection
    private Set<String> deleteOthers(String collection, Set<String> wanted) throws IOException, InterruptedException {
        Set<String> missing = new TreeSet<>(wanted);
        for (JsonNode object : api.list(collection + SELECTOR, DrainGuards::isGuard)) {
            JsonNode metadata = object.path("metadata");
            String machine = metadata.path("labels").path(MACHINE_LABEL).asString("");
            if (wanted.contains(machine)
                    && !object.at("/status/phase").asString("").matches("Failed|Succeeded")) {
                missing.remove(machine);
            } else if (!metadata.hasNonNull("deletionTimestamp")) {
                api.delete(
                        collection + "/" + metadata.path("name").asString(""),
                        metadata.path("uid").asString(""));
            }
        }
        return missing;
    }

    private static boolean isGuard(JsonNode object) {
        return object.at("/metadata/labels").path(NAME_LABEL).asString("").equals(NAME);
    }

    private static Map<String, Object> budget(String machine, JsonNode template) {
        Map<String, Object> selector = Map.of("matchLabels", Map.of(NAME_LABEL, NAME, MACHINE_LABEL, machine));
        return Map.of("metadata", metadata(machine, template), "spec", Map.of("minAvailable", 1, "selector", selector));
    }

    private static Map<String, Object> pod(String machine, JsonNode template) {
        ObjectNode spec = (ObjectNode) template.at("/template/spec").deepCopy();
        return Map.of("metadata", metadata(machine, template), "spec", spec.put("nodeName", machine));
    }

    private static ObjectNode metadata(String machine, JsonNode template) {
        ObjectNode metadata = (ObjectNode) template.at("/template/metadata").deepCopy();
        metadata.put("name", NAME + "-" + machine);
        metadata.withObjectProperty("labels").put(NAME_LABEL, NAME).put(MACHINE_LABEL, machine);
        metadata.putArray("ownerReferences")
                .addObject()
                .put("apiVersion", "v1")
                .put("kind", "PodTemplate")
                .put("name", NAME)
                .put("uid", template.at("/metadata/uid").asString(""))
                .put("controller", true);
        return metadata;
    }

    private String inNamespace(String group, String path) {
        return group + "/namespaces/" + api.namespace() + "/" + path;
    }
}
