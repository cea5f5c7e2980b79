package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Removes the Lockstep cluster members whose Kubernetes Node objects were deleted. A member that has never run
/// as a pod, such as a read-only node for backups, has no Node object and is kept.
final class DeletedNodes {
    private static final Logger log = LoggerFactory.getLogger(DeletedNodes.class);

    private final KubernetesApi api;
    private final PodNode node;

    DeletedNodes(KubernetesApi api, PodNode node) {
        this.api = api;
        this.node = node;
    }

    /// @throws IOException if a member could not be removed; the method still tries to remove the remaining
    ///     members, and then throws the last failure
    void round() throws IOException, InterruptedException {
        ClusterSecret secret = new ClusterSecret(api);
        Set<String> ofPods = secret.read().map(ClusterSecret.Terms::nodes).orElse(Set.of());
        IOException refusal = null;
        for (PodNode.Colleague member : node.colleagues()) {
            String name = member.name();
            if (!ofPods.contains(name) || KubernetesMachine.find(api, name).isPresent()) {
                continue;
            }
            try {
                node.remove(name);
                log.atInfo()
                        .addKeyValue("node", name)
                        .log("removed a member because its Kubernetes Node object was deleted");
                var _ = secret.change(terms -> terms.without(name));
            } catch (IOException refused) {
                refusal = refused;
            }
        }
        if (refusal != null) {
            throw refusal;
        }
    }
}
