/// The program's entry: the list of commands, their help and their completion. In: arguments. Out: text or JSON on
/// standard output, messages on standard error, an exit status. Each command is one class in a package below.
///
/// May use `cli.admin`, `cli.client`, `cli.config`, `cli.demo`, `cli.files`, `cli.health`, `cli.hooks`, `cli.places`,
/// `cli.server`, `cli.text`, `cli.volumes` and `query`.
@NullMarked
package dev.lockstep.interfaces.cli;

import org.jspecify.annotations.NullMarked;
