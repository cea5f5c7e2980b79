/// The commands that list volumes and start their drivers. In: arguments. Out: requests to a node, and running
/// drivers.
///
/// May use `api`, `cli.client`, `cli.config`, `cli.text`, `cluster`, `node`, `query`, `state`, `volumes`,
/// `volumes.docker` and `volumes.kubernetes`.
@NullMarked
package dev.lockstep.cli.volumes;

import org.jspecify.annotations.NullMarked;
