package dev.lockstep.interfaces.node.status;

import dev.lockstep.disk.state.PodFiles;
import org.jspecify.annotations.Nullable;

/// The Kubernetes pod in which a node runs.
///
/// @param name the namespace and the name of the pod, as `NAMESPACE/NAME`
/// @param staleMount describes an application on this machine that writes into a directory that is not its volume
///     any more; null if there is none
public record PodStatus(String name, @Nullable String staleMount) {
    /// @return null if the node does not run in a pod
    public static @Nullable PodStatus of(PodFiles files) {
        return files.name()
                .map(name -> new PodStatus(name, files.staleMount().orElse(null)))
                .orElse(null);
    }
}
