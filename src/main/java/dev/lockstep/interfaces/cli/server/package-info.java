/// The commands that set up, run, reconfigure and remove a node. They take settings from the command line and the
/// configuration file, and run nodes either in this process or through the systemd service.
///
/// May use `api`, `api.json`, `cli.admin`, `cli.client`, `cli.config`, `cli.health`, `cli.heap`, `cli.text`,
/// `members`, `members.setup`, `node`, `node.config`, `node.status`, `overview`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.server;

import org.jspecify.annotations.NullMarked;
