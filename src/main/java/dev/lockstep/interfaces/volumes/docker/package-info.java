/// The volume plug-in for Docker. In: calls of the engine on a Unix socket, and the mounts of its containers in
/// `/proc`. Out: volumes and their uses. Never calls the API of the engine.
///
/// May use `volumes`.
@NullMarked
package dev.lockstep.interfaces.volumes.docker;

import org.jspecify.annotations.NullMarked;
