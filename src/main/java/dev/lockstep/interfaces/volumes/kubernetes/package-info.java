/// Provides volumes for Kubernetes, in one process next to the node on each machine. The inputs are the kubelet's
/// CSI calls, and the claims, pods and nodes from the API server. The outputs are bind mounts, PersistentVolumes,
/// Events, the pods that hold back a drain, and the files that the node's container needs to create or join the
/// cluster. The CSI calls are served with the gRPC and Netty libraries that Ratis bundles.
///
/// [dev.lockstep.interfaces.volumes.kubernetes.KubernetesDriver] connects the components.
///
/// May use `folder.metadata`, `linux`, `state`, `volumes` and `wire`.
@NullMarked
package dev.lockstep.interfaces.volumes.kubernetes;

import org.jspecify.annotations.NullMarked;
