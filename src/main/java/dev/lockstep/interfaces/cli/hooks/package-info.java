/// The hook service. In: the changes that a node reports. Out: runs of the administrator's commands, at least one
/// after each change.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `ignore`, `node.status` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.hooks;

import org.jspecify.annotations.NullMarked;
