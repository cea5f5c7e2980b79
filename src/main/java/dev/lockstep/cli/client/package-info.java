/// Finds a node and sends it requests. In: options and paths as people type them. Out: the records of the API.
///
/// May use `api`, `cli.config`, `cli.text`, `cluster`, `node`, `overview`, `periodic`, `query`, `state`, `verify`
/// and `volumes`.
@NullMarked
package dev.lockstep.cli.client;

import org.jspecify.annotations.NullMarked;
