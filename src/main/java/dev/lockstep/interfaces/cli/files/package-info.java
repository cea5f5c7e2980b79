/// The commands that list, read, restore, publish and erase files and their history. The input is command-line
/// arguments. The output is requests to a node and the results as text or JSON.
///
/// May use `api.json`, `cli.client`, `cli.hooks`, `cli.text`, `edit`, `erase`, `node.checks`, `node.status`,
/// `query`, `state` and `verify`.
@NullMarked
package dev.lockstep.interfaces.cli.files;

import org.jspecify.annotations.NullMarked;
