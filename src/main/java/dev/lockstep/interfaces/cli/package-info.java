/// The entry point of the command line: the list of commands, the help texts, the man pages and tab completion.
/// The input is the program's arguments. The output is text or JSON on standard output, messages on standard
/// error, and an exit status. The other commands are in the subpackages, one class for each command.
///
/// May use `cli.admin`, `cli.client`, `cli.config`, `cli.demo`, `cli.files`, `cli.health`, `cli.hooks`,
/// `cli.locks`, `cli.mirror`, `cli.places`, `cli.server`, `cli.text`, `cli.volumes` and `query`.
@NullMarked
package dev.lockstep.interfaces.cli;

import org.jspecify.annotations.NullMarked;
