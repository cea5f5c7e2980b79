/// The settings of this machine's nodes, and the service that runs them. In: options, environment and
/// configuration files. Out: a [dev.lockstep.interfaces.node.config.NodeConfig] for each folder.
///
/// May use `api`, `cli.text`, `members`, `members.setup`, `node.checks`, `node.config` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.config;

import org.jspecify.annotations.NullMarked;
