package dev.lockstep.replication.scan;

import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.order.PendingChange;

/// The state of a change in this folder, from its event to the outcome of its proposal. An event names only a path, so
/// [Scans] owns the change until it has found the file. `OutgoingChanges` owns it from then on.
public sealed interface LocalChange {
    /// The path is waiting for its scan, either for a timer or for its turn in the queue.
    sealed interface Unscanned extends LocalChange permits DirtyPaths.DirtyPath, ScanQueue.Queued {
        /// Returns whether a program has written to the file and has not closed it yet.
        default boolean mayBeOpen() {
            return false;
        }
    }

    /// The next reconciliation plan compares the file.
    record Scanned() implements LocalChange {}

    /// The ordering rules have held the change back.
    record Held(PendingChange<Inode> change, OrderVerdict.Hold hold, Wakeup wakeup) implements LocalChange {
        public Held until(Wakeup next) {
            return next == wakeup ? this : new Held(change, hold, next);
        }
    }

    /// The file is missing, and is listed on disk until the scan has ended and its deletion fits into a plan.
    record Missing() implements LocalChange {}

    /// The file or its directory is waiting for the outcome of a proposal.
    record Proposed() implements LocalChange {}

    /// What has to happen before a plan compares a [Held] file again.
    enum Wakeup {
        /// Nothing, because every plan compares it.
        PLAN,
        /// The ordering rules let the file proceed. They are asked before every plan.
        ORDER,
        /// The proposal of the file or of its directory gets an outcome.
        OUTCOME,
        /// The scan reports the file, or ends.
        SCAN
    }
}
