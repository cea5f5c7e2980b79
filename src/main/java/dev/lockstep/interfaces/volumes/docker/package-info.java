/// The volume plug-in for Docker. In: calls from the Docker engine on a Unix socket, and the mounts of its
/// containers in `/proc`. Out: volumes, and records of which containers use them. The plug-in never calls the API
/// of the engine.
///
/// May use `volumes`.
@NullMarked
package dev.lockstep.interfaces.volumes.docker;

import org.jspecify.annotations.NullMarked;
