/// Changes the folder. In: steps. Out: files, directories and symlinks created, moved or removed, and their index
/// records. Changes a file only if it is as it was observed.
///
/// May use `content`, `folder`, `index`, `linux`, `owners`, `reconcile` and `scan`.
@NullMarked
package dev.lockstep.materialize;

import org.jspecify.annotations.NullMarked;
