/// Writes committed changes to the folder. In: the steps of a reconciliation plan. Out: files, directories and
/// symlinks that were created, moved or removed, and their records in the folder index. A file is replaced or
/// removed only if it is still in the state that the scan observed.
///
/// May use `content`, `content.read`, `folder`, `folder.metadata`, `index`, `kind`, `linux`, `owners`,
/// `reconcile`, `scan.compare` and `scan.observed`.
@NullMarked
package dev.lockstep.replication.materialize;

import org.jspecify.annotations.NullMarked;
