/// The commands that set a node up, run it and take it away. In: settings. Out: nodes that run in this process or as
/// the service.
///
/// May use `api`, `api.json`, `cli.admin`, `cli.client`, `cli.config`, `cli.health`, `cli.text`, `members`,
/// `members.setup`, `node`, `node.config`, `node.status`, `overview`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.server;

import org.jspecify.annotations.NullMarked;
