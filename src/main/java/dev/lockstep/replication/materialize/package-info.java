/// Changes the folder. In: steps. Out: files, directories and symlinks created, moved or removed, and their index
/// records. Changes a file only if it is as it was observed.
///
/// May use `content`, `content.read`, `folder`, `folder.metadata`, `index`, `linux`, `owners`, `reconcile`,
/// `scan.compare` and `scan.observed`.
@NullMarked
package dev.lockstep.replication.materialize;

import org.jspecify.annotations.NullMarked;
