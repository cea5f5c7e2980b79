package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;

/// Holds back the deletion of a pod on a machine that is being drained, until the machine's changes are committed.
/// `kubectl drain` waits for the pod, and the machine may be deleted immediately afterwards. Thread-safe.
final class LastWrites {
    private final KubernetesApi api;
    private final PodNode node;
    private final String name;

    /// @param name the name of this machine in Kubernetes
    LastWrites(KubernetesApi api, PodNode node, String name) {
        this.api = api;
        this.node = node;
        this.name = name;
    }

    /// Returns false if the pod has to wait. No pod waits while the API server or the node does not answer, or
    /// while the node has no quorum, because that wait might never end.
    boolean areSafe() throws InterruptedException {
        try {
            return KubernetesMachine.find(api, name)
                            .filter(KubernetesMachine::isLeaving)
                            .isEmpty()
                    || node.commitOwnChanges();
        } catch (IOException unknown) {
            return true;
        }
    }
}
