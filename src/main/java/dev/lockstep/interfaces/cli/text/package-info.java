/// Text for and from the terminal: tables, amounts, questions, messages and exit statuses.
///
/// May use `overview` and `state`.
@NullMarked
package dev.lockstep.interfaces.cli.text;

import org.jspecify.annotations.NullMarked;
