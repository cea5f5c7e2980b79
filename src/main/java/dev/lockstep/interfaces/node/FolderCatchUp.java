package dev.lockstep.interfaces.node;

import dev.lockstep.replication.replica.FolderReplica;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Finds out whether the folder has the files that were committed when the node started, and those of the last snapshot
/// that it has installed. Entries that the node cannot place do not count. Later commits do not count either, or a busy
/// folder would never catch up. Thread-safe.
public final class FolderCatchUp {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);

    private final Supplier<OptionalLong> startIndex;
    private final LongSupplier snapshotIndex;
    private final FolderReplica replica;
    private final AtomicLong reachedIndex = new AtomicLong(-1);
    private volatile boolean isScanned;

    /// @param startIndex    the commit index when the node started; empty until the control loop has these commits
    /// @param snapshotIndex the log index of the last installed snapshot; 0 if there is none
    public FolderCatchUp(Supplier<OptionalLong> startIndex, LongSupplier snapshotIndex, FolderReplica replica) {
        this.startIndex = startIndex;
        this.snapshotIndex = snapshotIndex;
        this.replica = replica;
    }

    /// Whether the files are placed, and the whole folder was scanned since the start.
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
        // Missing files whose deletion is halted wait for an administrator, like entries that cannot be placed.
        return reachedIndex.get() >= wanted || await(replica.status()).deletionsHalted() != null;
    }

    /// The timeout completes the future, so the control loop drops the request.
    static <T> T await(CompletableFuture<T> request) {
        return request.orTimeout(ANSWER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
