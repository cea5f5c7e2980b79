/// The commands that administer the cluster. They change members, the leader and credentials, resume a halted
/// server, and wait for, trace or verify replication. The input is command-line arguments. The output is requests
/// to a node and the results as text or JSON.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `node.status`, `overview` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.admin;

import org.jspecify.annotations.NullMarked;
