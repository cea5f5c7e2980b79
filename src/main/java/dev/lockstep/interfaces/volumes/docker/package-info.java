/// The volume plug-in for Docker. The inputs are the calls from the Docker engine on a Unix socket, and the mount
/// tables of the containers in `/proc`. The outputs are volumes, and records of which containers use each volume.
/// The plug-in never calls the API of the engine.
///
/// May use `volumes`.
@NullMarked
package dev.lockstep.interfaces.volumes.docker;

import org.jspecify.annotations.NullMarked;
