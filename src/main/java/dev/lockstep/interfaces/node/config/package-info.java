/// The settings of a node, after the command line and the configuration file have been parsed. The package
/// `cli.config` creates these objects, and the running node reads them.
///
/// May use `content`, `link`, `members`, `members.setup` and `state`.
@NullMarked
package dev.lockstep.interfaces.node.config;

import org.jspecify.annotations.NullMarked;
