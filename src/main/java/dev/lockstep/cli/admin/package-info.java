/// The commands about the cluster: members, access, waiting and verifying. In: arguments. Out: requests to a node,
/// and their answers as text.
///
/// May use `api`, `cli.client`, `cli.config`, `cli.text`, `node`, `overview` and `verify`.
@NullMarked
package dev.lockstep.cli.admin;

import org.jspecify.annotations.NullMarked;
