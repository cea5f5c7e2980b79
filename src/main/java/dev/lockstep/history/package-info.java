/// Reads, restores, prunes, erases and verifies current and old versions of files.
@NullMarked
package dev.lockstep.history;

import org.jspecify.annotations.NullMarked;
