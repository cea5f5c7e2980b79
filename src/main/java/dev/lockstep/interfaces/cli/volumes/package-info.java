/// The commands that list volumes and start their drivers. In: arguments. Out: requests to a node, and running
/// drivers.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `members`, `node.status`, `query`, `state`,
/// `volumes`, `volumes.docker` and `volumes.kubernetes`.
@NullMarked
package dev.lockstep.interfaces.cli.volumes;

import org.jspecify.annotations.NullMarked;
