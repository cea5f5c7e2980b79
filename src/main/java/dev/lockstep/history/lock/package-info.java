/// Cluster locks. The inputs are the requests of holders and waiters. The outputs are commands that change the lock
/// records in the catalog. `LockLeases` explains why two holders never overlap.
///
/// May use `catalog`, `catalog.records`, `consensus`, `members`, `query` and `verify`.
@NullMarked
package dev.lockstep.history.lock;

import org.jspecify.annotations.NullMarked;
