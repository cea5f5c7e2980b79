/// The parent of the packages that query, edit, rewind, prune, erase, lock and verify current and old
/// versions of files.
@NullMarked
package dev.lockstep.history;

import org.jspecify.annotations.NullMarked;
