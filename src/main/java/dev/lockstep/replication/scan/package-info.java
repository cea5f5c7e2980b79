/// Finds changes in a folder. In: hints from the watch. Out: the folder as observed. [Scans] decides which paths to
/// compare and when, `FolderScanner` compares them. Never writes to the folder.
///
/// May use `folder`, `folder.metadata`, `index`, `order`, `reconcile`, `scan.compare`, `scan.observed` and
/// `watch`.
@NullMarked
package dev.lockstep.replication.scan;

import org.jspecify.annotations.NullMarked;
