/// The commands that set a node up, run it and take it away. In: settings. Out: nodes that run in this process or as
/// the service.
///
/// May use `api`, `cli.admin`, `cli.client`, `cli.config`, `cli.health`, `cli.text`, `cluster`, `node`, `overview`,
/// `state` and `verify`.
@NullMarked
package dev.lockstep.cli.server;

import org.jspecify.annotations.NullMarked;
