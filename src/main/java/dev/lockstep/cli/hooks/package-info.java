/// The hook service. In: the changes that a node reports. Out: runs of the administrator's commands, at least one
/// after each change.
///
/// May use `api`, `cli.client`, `cli.config`, `cli.text`, `ignore`, `node` and `state`.
@NullMarked
package dev.lockstep.cli.hooks;

import org.jspecify.annotations.NullMarked;
