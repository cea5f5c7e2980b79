/// Permanently erases old versions from all members. Given a path, this package first reports what would be
/// erased. It then removes the selected versions from the catalog and from the disk of every member.
///
/// 1. [dev.lockstep.history.erase.Eraser] writes a command to the log, so that the erasure continues even if the
///    requesting node fails.
/// 2. On the leader, [dev.lockstep.history.erase.RecordErasure] removes the records from the catalog.
/// 3. On each member, [dev.lockstep.history.erase.LocalErasure] discards the log and removes the contents that no
///    record refers to. The member then confirms the erasure in the log.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `index`, `members`, `query`, `replica`,
/// `replica.core` and `transfer`.
@NullMarked
package dev.lockstep.history.erase;

import org.jspecify.annotations.NullMarked;
