package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.NameHistory;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.UnsentRecords;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.core.UndoneCodec;
import dev.lockstep.replication.scan.compare.Background;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the history records of reverted files to the cluster. It proposes a [Change.Undone] for each record in
/// [UnsentRecords], one batch at a time. A record is removed from that queue once the catalog has it. Only the
/// control loop uses this class.
public final class UndoneSender implements TurnTaker {
    /// The delay before a retry. A retry is needed, for example, after a disk error.
    private static final long RETRY_NANOS = Duration.ofSeconds(2).toNanos();

    /// The maximum size of a batch. It ensures that a batch fits into one proposal, even if its paths are long.
    private static final int BATCH_BYTES_MAX = 128 << 10;

    private static final Logger log = LoggerFactory.getLogger(UndoneSender.class);

    private final Catalog catalog;
    private final ClusterLink cluster;
    private final LongSupplier clock;
    private final UnsentRecords unsent;
    private final OpenProposals proposals;
    private final Background background;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private boolean isSending;
    private long dueNanos;

    /// @param changes the changes in the batch that are not in the catalog yet
    private record Loaded(UnsentRecords.Batch batch, List<Change.Undone> changes) {}

    public UndoneSender(
            FolderStores stores,
            ClusterLink cluster,
            OpenProposals proposals,
            Background background,
            LongSupplier clock) {
        this.catalog = stores.catalog();
        this.cluster = cluster;
        this.clock = clock;
        this.unsent = stores.undone().unsent();
        this.proposals = proposals;
        this.background = background;
        this.dueNanos = clock.getAsLong();
    }

    @Override
    public void step(long nowNanos) {
        if (restNanos(nowNanos) == 0) {
            isSending = true;
            background.run(this::load, loaded -> loaded.ifPresentOrElse(this::propose, () -> ended(false)));
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return isSending || unsent.count() == 0 ? NEVER : Math.max(0, dueNanos - nowNanos);
    }

    /// Reads the oldest batch from the queue. Runs on a worker.
    ///
    /// @return empty if the batch cannot be read
    private Optional<Loaded> load() {
        try {
            UnsentRecords.Batch batch = unsent.oldest(Proposal.GROUP_MAX, BATCH_BYTES_MAX);
            List<Change.Undone> changes = batch.lines().stream()
                    .flatMap(line -> UndoneCodec.decode(line).stream())
                    .distinct()
                    .toList();
            return Optional.of(new Loaded(
                    batch,
                    changes.stream().filter(change -> !isRecorded(change)).toList()));
        } catch (IOException failure) {
            warn(failure);
            return Optional.empty();
        }
    }

    /// Returns whether the history already has the change. The node may have stopped after the change was
    /// committed, but before the change was removed from the queue.
    private boolean isRecorded(Change.Undone change) {
        return catalog.read(view -> view.history(change.entryPath().path(), NameHistory.RECORDS_MAX)).stream()
                .filter(line -> line.what() == HistoryRecord.What.UNDONE
                        && line.by().node().equals(cluster.node()))
                .flatMap(line -> line.state().stream())
                .anyMatch(state -> state.content().equals(change.content())
                        && state.attributes().mtimeNanos()
                                == change.attributes().mtimeNanos());
    }

    private void propose(Loaded loaded) {
        CompletableFuture<Boolean> areDecided = CompletableFuture.completedFuture(true);
        for (Change.Undone change : loaded.changes()) {
            CompletableFuture<Optional<Outcome>> decided = new CompletableFuture<>();
            proposals.request(List.of(), change, new Requested(Optional.empty(), "", decided));
            areDecided = areDecided.thenCombine(decided, (before, outcome) -> before && isFinal(outcome));
        }
        var _ = areDecided.thenAccept(isDone -> background.run(() -> isDone && remove(loaded.batch()), this::ended));
    }

    /// Returns whether the outcome of a proposed history record is final, so that no retry is needed. `Refused`
    /// is final, because the record would never fit into a log entry. `Overruled` is not final. It means that an
    /// empty change was sent in place of the record, or that the real outcome is no longer stored.
    private static boolean isFinal(Optional<Outcome> outcome) {
        return outcome.isPresent() && !(outcome.get() instanceof Outcome.Overruled);
    }

    /// Removes a committed batch from the queue. Runs on a worker.
    private boolean remove(UnsentRecords.Batch batch) {
        try {
            unsent.sent(batch);
            return true;
        } catch (IOException failure) {
            warn(failure);
            return false;
        }
    }

    private void ended(boolean isSent) {
        isSending = false;
        dueNanos = clock.getAsLong() + (isSent ? 0 : RETRY_NANOS);
    }

    private void warn(IOException cause) {
        if (!hasWarned.getAndSet(true)) {
            log.atWarn()
                    .addKeyValue("cause", cause.getMessage())
                    .log("cannot add reverted versions to the history; their copies remain in the state directory");
        }
    }
}
