/// Terminal input and output that the commands share: tables, colours, progress lines, confirmation prompts,
/// messages and exit statuses. The package also parses the durations and sizes that users type.
///
/// May use `linux`, `overview` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.text;

import org.jspecify.annotations.NullMarked;
