/// Irreversibly removes old versions from all members. In: a path. Out: a plan, and then a catalog and disks without
/// these versions.
///
/// 1. [dev.lockstep.erase.Eraser] writes the order into the log, so it outlives its node.
/// 2. The leader's [dev.lockstep.erase.RecordErasure] removes the records from the catalog.
/// 3. Each member's [dev.lockstep.erase.LocalErasure] discards the log, removes the contents that no record names any
///    more, and confirms that in the log.
///
/// May use `catalog`, `cluster`, `consensus`, `content`, `index`, `query`, `replica` and `transfer`.
@NullMarked
package dev.lockstep.erase;

import org.jspecify.annotations.NullMarked;
