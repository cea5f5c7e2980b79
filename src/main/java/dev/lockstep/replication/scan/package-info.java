/// Finds the changes in a folder. In: change hints from the file watcher. Out: the observed state of the folder,
/// and the order in which programs completed their changes. [Scans] decides which paths are compared with the
/// folder index and when, and `FolderScanner` does the comparison. This package never writes to the folder.
///
/// Hints are numbered in sequence. A *barrier*, such as `lockstep sync`, waits until all hints up to a sequence
/// number have been handled. To *drain* the watcher means to flush the events that are still in the kernel's
/// queue.
///
/// May use `folder`, `folder.metadata`, `index`, `kind`, `order`, `reconcile`, `scan.compare`, `scan.observed`
/// and `watch`.
@NullMarked
package dev.lockstep.replication.scan;

import org.jspecify.annotations.NullMarked;
