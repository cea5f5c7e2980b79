package dev.lockstep.interfaces.node;

import dev.lockstep.replication.replica.FolderReplica;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Decides whether this node's folder has caught up with the cluster. The folder must contain the files that were
/// already committed when the node started. If the node has installed a Raft snapshot, the folder must also
/// contain the files of that snapshot.
///
/// Entries that the node cannot write to the folder are not required. Later commits are not required either,
/// because a busy folder would otherwise never catch up. Thread-safe.
public final class FolderCatchUp {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

    private final Supplier<OptionalLong> startIndex;
    private final LongSupplier snapshotIndex;
    private final FolderReplica replica;
    private final AtomicLong reachedIndex = new AtomicLong(-1);
    private volatile boolean isScanned;

    /// @param startIndex supplies the commit index at the time the node started; empty until the control loop has
    ///     received the commits up to that index
    /// @param snapshotIndex supplies the log index of the last installed snapshot, or 0 if there is none
    public FolderCatchUp(Supplier<OptionalLong> startIndex, LongSupplier snapshotIndex, FolderReplica replica) {
        this.startIndex = startIndex;
        this.snapshotIndex = snapshotIndex;
        this.replica = replica;
    }

    /// Returns whether the folder has caught up (see [#hasFiles]), and has been scanned completely since the node
    /// started.
    ///
    /// @throws java.util.concurrent.CompletionException if the control loop does not answer in time
    public boolean isDone() {
        if (!hasFiles()) {
            return false;
        }
        if (!isScanned && await(replica.status()).isFirstScanDone()) {
            isScanned = true;
        }
        return isScanned;
    }

    /// Returns whether the folder contains the files that were committed before the node started, and the files
    /// of the last installed snapshot. The first scan does not have to be finished.
    ///
    /// @throws java.util.concurrent.CompletionException if the control loop does not answer in time
    boolean hasFiles() {
        OptionalLong start = startIndex.get();
        if (start.isEmpty()) {
            return false;
        }
        long wanted = Math.max(start.getAsLong(), snapshotIndex.getAsLong());
        if (reachedIndex.get() < wanted && await(replica.hasPlaced(wanted))) {
            reachedIndex.accumulateAndGet(wanted, Math::max);
        }
        // If many files are missing from the folder, the node stops replicating deletions until an
        // administrator decides whether to restore the files. The node is treated as caught up in the
        // meantime.
        return reachedIndex.get() >= wanted || await(replica.status()).deletionsHalted() != null;
    }

    /// Waits for an answer from the control loop. On a timeout, the future is completed with an exception, so
    /// that the control loop drops the request.
    static <T> T await(CompletableFuture<T> request) {
        return request.orTimeout(ANSWER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
