/// The settings of this machine's nodes, and the service that runs them. In: options, environment and configuration
/// files. Out: a [dev.lockstep.node.NodeConfig] for each folder.
///
/// May use `api`, `cli.text`, `cluster`, `node` and `state`.
@NullMarked
package dev.lockstep.cli.config;

import org.jspecify.annotations.NullMarked;
