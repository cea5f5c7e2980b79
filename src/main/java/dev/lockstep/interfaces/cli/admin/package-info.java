/// The commands that administer the cluster. They manage the members, the leader and the credentials, and resume
/// a halted server. They also wait for replication, trace it and verify it. The input is command-line arguments.
/// The output is requests to a node and the results as text or JSON.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `node.status`, `overview` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.admin;

import org.jspecify.annotations.NullMarked;
