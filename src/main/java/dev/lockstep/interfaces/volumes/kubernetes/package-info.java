/// Volumes for Kubernetes, in one process beside the node of each machine. In: the kubelet's calls (CSI), and claims,
/// pods and nodes from the API server. Out: bind mounts, PersistentVolumes, events, and the files by which the node's
/// container enters the cluster. Serves them with the gRPC and Netty that Ratis brings along.
///
/// [dev.lockstep.interfaces.volumes.kubernetes.KubernetesDriver] wires the parts.
///
/// May use `linux`, `state`, `volumes` and `wire`.
@NullMarked
package dev.lockstep.interfaces.volumes.kubernetes;

import org.jspecify.annotations.NullMarked;
