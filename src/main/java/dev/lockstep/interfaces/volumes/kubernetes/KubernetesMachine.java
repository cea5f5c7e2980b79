package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/// A Node object, as received from the Kubernetes API server.
record KubernetesMachine(JsonNode object) implements KubernetesObject {
    /// The taints with which the Cluster Autoscaler and Karpenter mark a machine that they are about to delete.
    private static final Set<String> DELETION_TAINTS =
            Set.of("ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted");

    static Optional<KubernetesMachine> find(KubernetesApi api, String name) throws IOException, InterruptedException {
        return api.find("/api/v1/nodes/" + name).map(KubernetesMachine::new);
    }

    /// Returns whether the machine is cordoned or marked for deletion.
    boolean isLeaving() {
        return object.at("/spec/unschedulable").asBoolean(false)
                || isDeleted()
                || object.at("/spec/taints")
                        .valueStream()
                        .anyMatch(taint ->
                                DELETION_TAINTS.contains(taint.path("key").asString("")));
    }

    /// Returns a Kubernetes ObjectReference to this Node.
    Map<String, String> reference() {
        return Map.of("apiVersion", "v1", "kind", "Node", "name", name(), "uid", uid());
    }
}
