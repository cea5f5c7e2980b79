/// Finds a node and sends it requests. In: options and paths as people type them. Out: the records of the API.
///
/// May use `api.json`, `cli.config`, `cli.text`, `members`, `node.status`, `overview`, `query`, `state`, `verify`
/// and `volumes`.
@NullMarked
package dev.lockstep.interfaces.cli.client;

import org.jspecify.annotations.NullMarked;
