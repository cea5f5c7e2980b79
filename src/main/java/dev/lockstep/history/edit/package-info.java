/// Changes files on request: writes, copies, renames, deletes and restores them, and resolves conflicts. It
/// receives requests from users and turns them into proposals, which are decided in the same way as the changes
/// that a scan finds.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `query`, `replica` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.edit;

import org.jspecify.annotations.NullMarked;
