/// The state that all parts of the control loop share, and the thread that runs the loop. In: the entries that
/// commits have changed, the files that scans have found changed, and failed reconciliation steps. Out: the input
/// of the next reconciliation plan, the log index up to which the folder is current, and the times at which
/// failed steps are retried.
///
/// Start reading at [OutgoingChanges] and [IncomingChanges], which own the pending changes. [Backlog] chooses from
/// them what the next plan compares. Each part of the loop implements [TurnTaker].
///
/// May use `catalog`, `catalog.records`, `catalog.store`, `content`, `content.space`, `folder`, `index`,
/// `materialize`, `order`, `propose`, `reconcile`, `scan`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.core;

import org.jspecify.annotations.NullMarked;
