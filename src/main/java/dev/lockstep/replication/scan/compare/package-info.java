/// Reads files and directories, and compares them with the folder index. In: the paths to compare. Out: the
/// differences, which are entered into the `Observation`, and a [ScanResult] for each path.
///
/// May use `content`, `folder`, `folder.metadata`, `ignore`, `index`, `kind`, `linux`, `order`, `owners`,
/// `reconcile`, `scan.observed` and `watch`.
@NullMarked
package dev.lockstep.replication.scan.compare;

import org.jspecify.annotations.NullMarked;
