package dev.lockstep.history.edit;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.replication.replica.FolderReplica;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Runs [EqualCopies], which deletes conflict copies that equal their originals, on a background thread. The
/// thread exists only while conflict copies are being compared.
public final class CopyRemoval implements AutoCloseable {
    public static final Duration REVIEW_EVERY = Duration.ofHours(1);

    private static final int CLOSING_SECONDS_MAX = 5;

    /// The executor for the comparisons. Commits can still arrive after shutdown, so the executor then discards
    /// new tasks instead of throwing an exception.
    private final ThreadPoolExecutor worker = new ThreadPoolExecutor(
            0,
            1,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofVirtual().name("conflict-copies").factory(),
            new ThreadPoolExecutor.DiscardPolicy());

    private volatile @Nullable EqualCopies copies;

    public void start(Catalog catalog, Consensus consensus, FolderReplica replica) {
        // The conflict copy may have an uncommitted edit in the folder. This needs no check, because a
        // concurrent edit wins over a deletion.
        EqualCopies started = new EqualCopies(
                catalog,
                () -> consensus.status().role() == RaftRole.LEADER,
                change -> replica.propose(List.of(), change, Optional.empty(), ""),
                worker,
                InstantSource.system());
        copies = started;
        started.passed();
    }

    /// Call this after the catalog has applied a log entry.
    public void passed() {
        EqualCopies started = copies;
        if (started != null) {
            started.passed();
        }
    }

    /// See [EqualCopies#review].
    public void review() {
        Objects.requireNonNull(copies).review();
    }

    @Override
    public void close() {
        worker.shutdown();
        try {
            boolean _ = worker.awaitTermination(CLOSING_SECONDS_MAX, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
