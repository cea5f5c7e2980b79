/// The commands about files and their history. In: arguments. Out: requests to a node, and their answers as text.
///
/// May use `api`, `cli.client`, `cli.hooks`, `cli.text`, `edit`, `erase`, `node`, `query` and `verify`.
@NullMarked
package dev.lockstep.cli.files;

import org.jspecify.annotations.NullMarked;
