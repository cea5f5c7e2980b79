/// Plans the steps for each file that differs. In: the catalog (remote), the folder index (base), the folder as last
/// scanned (disk). Out: steps. Pure: no disk, clock, thread or randomness.
///
/// May use `catalog`, `catalog.records`, `folder.metadata`, `ignore` and `index`.
@NullMarked
package dev.lockstep.replication.reconcile;

import org.jspecify.annotations.NullMarked;
