package dev.lockstep.query;

import dev.lockstep.catalog.Catalog;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/// Bounds the memory of earlier trees ([dev.lockstep.catalog.CatalogAsOf]), which grows with the changes since their
/// moment. All rewinds and all reads of an earlier moment share it; a request that does not fit is refused.
/// Thread-safe.
public final class PastTreeBudget {
    /// For the tree, and for the selection and the progress of a rewind.
    private static final long BYTES_PER_CHANGE = 80;
    /// The share of the heap that the trees may take.
    private static final long HEAP_PART = 3;
    /// A tree cannot number more lines of the journal.
    private static final long CHANGES_MAX = (1 << 24) - 1;

    private final int changesMax;
    private final Semaphore free;

    PastTreeBudget(int changesMax) {
        this.changesMax = changesMax;
        this.free = new Semaphore(changesMax);
    }

    public static PastTreeBudget ofHeap(long heapBytes) {
        return new PastTreeBudget((int) Math.min(CHANGES_MAX, heapBytes / HEAP_PART / BYTES_PER_CHANGE));
    }

    /// The memory for the trees of one request, until it is closed.
    public static final class Allowance implements AutoCloseable {
        private final Semaphore free;
        private final int changes;
        private final Optional<String> refusal;

        private Allowance(Semaphore free, int changes, Optional<String> refusal) {
            this.free = free;
            this.changes = changes;
            this.refusal = refusal;
        }

        /// Why the trees must not be built; empty if they may.
        public Optional<String> refusal() {
            return refusal;
        }

        @Override
        public void close() {
            free.release(changes);
        }
    }

    /// @param moments the log index of each tree
    public Allowance reserve(Catalog.View view, long... moments) {
        long changes = 0;
        for (long moment : moments) {
            changes += view.journalLines(moment, changesMax + 1);
        }
        if (changes > changesMax) {
            return refused("more than " + changesMax + " changes were made since then, which do not fit into this"
                    + " node's memory: choose a later moment, or start the node with a larger heap");
        }
        return free.tryAcquire((int) changes)
                ? new Allowance(free, (int) changes, Optional.empty())
                : refused("other requests for earlier moments are using this node's memory: try again");
    }

    private Allowance refused(String reason) {
        return new Allowance(free, 0, Optional.of(reason));
    }
}
