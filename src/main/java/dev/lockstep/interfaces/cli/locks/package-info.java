/// Implements `lockstep lock`, `once` and `locks`. It acquires a cluster lock through the API, and runs a command
/// that cannot outlive its lease. The hook service uses the same classes.
///
/// May use `api.json`, `cli.client`, `cli.text`, `linux`, `lock`, `node.status`, `overview` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.locks;

import org.jspecify.annotations.NullMarked;
