/// The settings of a node, after the command line and the settings file have been parsed.
///
/// May use `content`, `link`, `members`, `members.setup` and `state`.
@NullMarked
package dev.lockstep.interfaces.node.config;

import org.jspecify.annotations.NullMarked;
