/// The volume plug-in for Docker. In: calls of the engine on a Unix socket, and the mounts of its containers in
/// `/proc`. Out: volumes and their uses. Uses `volumes`, and never the API of the engine.
@NullMarked
package dev.lockstep.volumes.docker;

import org.jspecify.annotations.NullMarked;
