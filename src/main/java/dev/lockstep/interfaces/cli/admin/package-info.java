/// The commands about the cluster: members, access, waiting and verifying. In: arguments. Out: requests to a node,
/// and their answers as text.
///
/// May use `api.json`, `cli.client`, `cli.config`, `cli.text`, `node.status`, `overview` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.admin;

import org.jspecify.annotations.NullMarked;
