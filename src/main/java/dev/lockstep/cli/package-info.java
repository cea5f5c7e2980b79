/// The commands, one class each. In: arguments. Out: text or JSON on standard output, messages on standard error,
/// an exit status. May use `api`, `node`, `cluster` and `state`, and the records of `history`, `verify` and
/// `overview` that the API sends.
@NullMarked
package dev.lockstep.cli;

import org.jspecify.annotations.NullMarked;
