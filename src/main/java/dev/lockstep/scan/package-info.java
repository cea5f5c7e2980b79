/// Finds changes in a folder. In: hints from the watch. Out: the folder as observed. [Scans] decides which paths to
/// compare and when, [FolderScanner] compares them. Never writes to the folder.
///
/// May use `folder`, `ignore`, `index`, `linux`, `order`, `owners`, `reconcile` and `watch`.
@NullMarked
package dev.lockstep.scan;

import org.jspecify.annotations.NullMarked;
