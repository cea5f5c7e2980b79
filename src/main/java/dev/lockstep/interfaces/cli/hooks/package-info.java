/// The hook service. It receives the changes that a node reports, and runs the administrator's commands at least
/// once after each matching change of files or health.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.locks`, `cli.text`, `ignore`, `linux`, `node.status`,
/// `overview`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.hooks;

import org.jspecify.annotations.NullMarked;
