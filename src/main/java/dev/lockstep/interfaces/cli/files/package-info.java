/// The commands about files and their history. In: arguments. Out: requests to a node, and their answers as text.
///
/// May use `api.json`, `cli.client`, `cli.hooks`, `cli.text`, `edit`, `erase`, `node.checks`, `node.status`,
/// `query` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.files;

import org.jspecify.annotations.NullMarked;
