package dev.lockstep.history.erase;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.history.query.ReadPoint;
import dev.lockstep.history.query.ReadResult;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Computes what an erasure would remove, and starts erasures by writing a command to the log. Thread-safe; the
/// methods block.
public final class Eraser {
    /// How long to wait for a quorum, and for an earlier erasure to finish removing records from the catalog.
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final Duration RETRY = Duration.ofMillis(200);

    private final NodeId self;
    private final Catalog catalog;
    private final Consensus consensus;
    private final Workspace workspace;

    public Eraser(NodeId self, Catalog catalog, Consensus consensus, Workspace workspace) {
        this.self = self;
        this.catalog = catalog;
        this.consensus = consensus;
        this.workspace = workspace;
    }

    /// @param untilIndex only versions that were superseded up to this log index are erased. [Long#MAX_VALUE]
    ///     selects all old versions
    public ReadResult<ErasurePlan> plan(RelativePath path, long untilIndex) throws InterruptedException {
        if (new ReadPoint(consensus, catalog).linearizable().isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        requireReached(untilIndex);
        try (Workspace.Scope scope = workspace.scope()) {
            return catalog.walk(view -> plan(view, path, untilIndex, scope));
        }
    }

    /// Refuses a number that cannot be meant as a log index, such as the date 20200101. It would select all versions.
    public void requireReached(long untilIndex) {
        long applied = catalog.appliedIndex();
        if (untilIndex != Long.MAX_VALUE && untilIndex > applied) {
            throw new IllegalArgumentException(untilIndex + " is read as a log index, but the log ends at index "
                    + applied + "; write a date like 2026-12-21");
        }
    }

    static ReadResult<ErasurePlan> plan(Catalog.View view, RelativePath path, long untilIndex, Workspace.Scope scope) {
        ErasureTarget target = new ErasureTarget(path, view.appliedIndex(), Math.min(untilIndex, view.appliedIndex()));
        ErasureSelection selection = ErasureSelection.of(view, target, scope);
        // A path that was erased before counts as known, so that repeating an erasure is not an error.
        boolean isKnown = path.isRoot()
                || view.find(path).isPresent()
                || selection.hasHistory()
                || view.erasures().values().stream()
                        .anyMatch(earlier -> earlier.pathDigests().contains(Erasure.digest(path)));
        return isKnown
                ? new ReadResult.Found<>(view.appliedIndex(), new ErasurePlanner(view, selection, scope).plan(target))
                : new ReadResult.Missing<>(
                        "no history was found for " + path + "; use `lockstep search` to find deleted files");
    }

    /// Converts a time to a log index by using the history records. This is the fallback if the journal does not
    /// reach back to that time. Every file version that was superseded up to the returned index was superseded
    /// before the given time.
    public long supersededBefore(Instant time) {
        return catalog.walk(view -> {
            Cursor<HistoryRecord> records = new Cursor<>(view::superseded);
            while (records.hasNext()) {
                HistoryRecord.Superseded end = records.next().superseded().orElseThrow();
                if (end.clockMillis() >= time.toEpochMilli()) {
                    return Math.min(end.by().logIndex() - 1, view.oldestMoment());
                }
            }
            return view.oldestMoment();
        });
    }

    /// Starts an erasure by writing a command to the log. Each member then carries out the erasure in the
    /// background.
    ///
    /// @param person the user who requested the erasure, for the journal
    /// @return the log index of the command
    public ReadResult<Long> order(ErasureTarget target, String person) throws InterruptedException {
        if (new ReadPoint(consensus, catalog).linearizable().isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        if (target.plannedIndex() > catalog.appliedIndex()) {
            return new ReadResult.Missing<>("the log has not reached index " + target.plannedIndex() + " yet");
        }
        HistoryRecord.Signature by = new HistoryRecord.Signature(self, System.currentTimeMillis());
        Erasure erasure = catalog.walk(view -> record(view, target, by, person));
        Optional<Long> ordered =
                Polling.every(RETRY).atMost(PATIENCE).poll(() -> attempt(target, erasure), Optional::isPresent);
        if (ordered.isPresent()) {
            return new ReadResult.Found<>(ordered.get(), ordered.get());
        }
        return catalog.read(Catalog.View::erasureProgress).target().isPresent()
                ? new ReadResult.Unfit<>(
                        "another erasure is still running; try again when `lockstep status` no longer lists it")
                : new ReadResult.NoQuorum<>();
    }

    /// Builds the permanent record of an erasure. The record includes a cutoff time, which is the time of the
    /// newest erased history record. Nodes use the cutoff to decide which saved copies of reverted files to
    /// erase. No affected copy is newer than the cutoff, because a node saves each copy before it proposes the
    /// copy's history record.
    public static Erasure record(Catalog.View view, ErasureTarget target, HistoryRecord.Signature by, String person) {
        long untilMillis = target.untilIndex() == target.plannedIndex() ? Long.MAX_VALUE : 0;
        Cursor<HistoryRecord> records = new Cursor<>(view::superseded);
        while (untilMillis < Long.MAX_VALUE && records.hasNext()) {
            HistoryRecord.Superseded end = records.next().superseded().orElseThrow();
            if (end.by().logIndex() > target.untilIndex()) {
                break;
            }
            untilMillis = Math.max(untilMillis, end.clockMillis());
        }
        return new Erasure(by, person, List.of(Erasure.digest(target.path())), untilMillis);
    }

    /// Proposes the command that starts the erasure, and returns the log index at which the command was applied.
    /// The response to a proposal may be lost, so this method reads the result from the catalog.
    private Optional<Long> attempt(ErasureTarget target, Erasure erasure) throws InterruptedException {
        ErasureProgress before = catalog.read(Catalog.View::erasureProgress);
        if (find(erasure).isEmpty() && before.target().isEmpty()) {
            var _ = Futures.tryAwait(
                    consensus.propose(catalog.encode(new Command.ChangeHistory(
                            new HistoryCommand.OrderErasure(before.orderIndex(), target, erasure)))),
                    PATIENCE);
        }
        return find(erasure);
    }

    private Optional<Long> find(Erasure erasure) {
        return catalog.walk(Catalog.View::erasures).entrySet().stream()
                .filter(one -> one.getValue().by().equals(erasure.by())
                        && one.getValue().pathDigests().containsAll(erasure.pathDigests()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    public List<NodeId> unfinished() {
        ErasureProgress progress = catalog.read(Catalog.View::erasureProgress);
        return consensus.members().all().stream()
                .filter(member -> !progress.isFinishedOn(member))
                .map(Member::node)
                .sorted()
                .toList();
    }
}
