/// Irreversibly removes old versions from all members. In: a path. Out: a plan, and then a catalog and disks without
/// these versions.
///
/// 1. [dev.lockstep.history.erase.Eraser] writes the order into the log, so it outlives its node.
/// 2. The leader's [dev.lockstep.history.erase.RecordErasure] removes the records from the catalog.
/// 3. Each member's [dev.lockstep.history.erase.LocalErasure] discards the log, removes the contents that no record
/// names any
///    more, and confirms that in the log.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `index`, `members`, `query`, `replica`,
/// `replica.core` and `transfer`.
@NullMarked
package dev.lockstep.history.erase;

import org.jspecify.annotations.NullMarked;
