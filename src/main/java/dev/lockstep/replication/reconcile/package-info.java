/// Plans the steps that bring the folder and the catalog into agreement, by a three-way merge. In: the catalog
/// (remote), the folder index (base) and the folder as last scanned (disk). Out: a list of [Step] values, which
/// other packages execute. This package is pure: it uses no disk, clock, thread or randomness.
///
/// Start reading at [Reconciler].
///
/// May use `catalog`, `catalog.records`, `folder.metadata`, `ignore` and `index`.
@NullMarked
package dev.lockstep.replication.reconcile;

import org.jspecify.annotations.NullMarked;
