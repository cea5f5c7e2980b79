package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.reconcile.Disk;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.DeferredEntries;
import dev.lockstep.replication.replica.core.DeferredEntries.Position;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.IncomingChanges;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.TurnTaker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Limits the number of entries that one reconciliation plan covers. The [Backlog] keeps a window of entries on
/// the heap, and stores the rest as [DeferredEntries]. If the whole backlog fits into the window, nothing is
/// deferred. Otherwise these rules apply:
///
/// - A full window keeps its earliest entries, so that files are still written in commit order.
/// - When most entries in the window have been written to the folder, the next deferred entries are loaded.
/// - Blocked entries are deferred to make space. They are tried again in the next pass over the deferred entries.
///   That pass begins immediately if the previous pass made progress, and after a pause otherwise.
///
/// Only the control loop uses this class.

public final class BacklogWindow implements TurnTaker {
    /// How often the backlog entries in memory are checked for progress. An entry that has made no progress for
    /// this long is treated as blocked, even while other entries are being written.
    private static final long CHECK_EVERY_NANOS = 1_000_000_000L;
    /// If no file is written or downloaded for this long, all backlog entries in memory are treated as blocked.
    private static final long STALLED_NANOS = 30_000_000_000L;
    /// The pause before the backlog entries on disk are tried again, if the last attempt made no progress. The
    /// value is a multiple of the duration of that attempt.
    private static final int PAUSE = 10;

    private static final long PAUSE_NANOS_MAX = 300_000_000_000L;

    private final FolderTrees trees;

    private final Backlog backlog;
    private final IncomingChanges incoming;
    private final DeferredEntries deferred;
    private final Steps steps;
    private final PlacementProblems problems;
    private final BooleanSupplier isFirstScanDone;
    private final int entriesMax;

    private long checkedPlans;
    private long checkedNanos;
    /// The entries that were making no progress at the last check. `reviewedNanos` is the time of that check.
    private Set<Position> idle = Set.of();

    private long reviewedNanos;
    /// When all entries of the window were last examined. That is costly, and can wait while files are being
    /// written.
    private long examinedNanos;

    private long progressNanos;
    private long stepsDone;
    private Pass pass = new Pass(Long.MAX_VALUE, 0, OptionalLong.empty());

    /// One sweep over all backlog entries that are stored on disk.
    ///
    /// @param entries the size of the backlog when the sweep began
    /// @param endedNanos the time at which the sweep ended; empty while the sweep is in progress
    private record Pass(long entries, long begunNanos, OptionalLong endedNanos) {}

    /// @param isFirstScanDone tells whether the first scan has ended. No further entries are loaded into memory
    ///     until then, because the scan may find that the folder already has the files
    public BacklogWindow(FolderTrees trees, Steps steps, PlacementProblems problems, BooleanSupplier isFirstScanDone) {
        this.trees = trees;
        this.backlog = trees.backlog();
        this.incoming = trees.incoming();
        this.deferred = incoming.deferred();
        this.steps = steps;
        this.problems = problems;
        this.isFirstScanDone = isFirstScanDone;
        this.entriesMax = backlog.windowMax();
    }

    @Override
    public void step(long nowNanos) {
        boolean isPlanned = backlog.plans() != checkedPlans;
        checkedPlans = backlog.plans();
        if (isPlanned) {
            deferLatest();
        } else {
            limit();
        }
        if (deferred.isEmpty()) {
            pass = new Pass(Long.MAX_VALUE, nowNanos, OptionalLong.empty());
            checkedNanos = nowNanos;
            examinedNanos = nowNanos;
            progressNanos = nowNanos;
        } else if (backlog.queue().size() > 0) {
            checkedNanos = nowNanos;
        } else if (isPlanned || hasRunLow() || nowNanos - checkedNanos >= CHECK_EVERY_NANOS) {
            checkedNanos = nowNanos;
            if (!backlog.loadIfAllFit()
                    && backlog.isComplete()
                    && (isFirstScanDone.getAsBoolean() || isScanBlocked())) {
                advance(nowNanos);
            }
        }
    }

    /// Returns whether runs have written most of the window.
    private boolean hasRunLow() {
        return steps.done() != stepsDone && size() <= entriesMax / 4;
    }

    @Override
    public long restNanos(long nowNanos) {
        return deferred.isEmpty() ? NEVER : Math.max(0, checkedNanos + CHECK_EVERY_NANOS - nowNanos);
    }

    /// Limits the number of backlog entries in memory while commits arrive but reconciliation does not run. The
    /// limit is twice the usual size, so that an entry is normally tried once before it is moved to disk.
    public void limit() {
        if (size() > 2 * entriesMax) {
            deferLatest();
        }
    }

    /// Returns whether the scan lacks memory while scanned files wait for deferred entries. This happens after a
    /// kill during a large deletion, when recently written files are read again.
    private boolean isScanBlocked() {
        return trees.observation().pressure() != Disk.Pressure.NONE
                && incoming
                        .inState(state -> state instanceof RemoteChange.Held held
                                && held.hold().cause().reason() == HoldReason.BACKLOG)
                        .stream()
                        .flatMap(id -> trees.index().of(id).stream())
                        .anyMatch(record -> trees.observation().isDiffering(record.inode()));
    }

    private int size() {
        return incoming.window().size();
    }

    private void deferLatest() {
        // The margin is for the directories that the entries in the window need.
        if (size() <= entriesMax + (deferred.isEmpty() ? 0 : entriesMax / 8)) {
            return;
        }
        // A directory that was loaded ahead of its turn is among the latest entries, but no plan may have seen it yet.
        List<Position> entries = deferrable().stream()
                .filter(one -> !backlog.isLoadedAhead(one.id()))
                .toList();
        Map<EntryId, Optional<RelativePath>> directories = new HashMap<>();
        for (Position position : entries.subList(Math.min(entries.size(), entriesMax), entries.size())) {
            EntryId id = position.id();
            Entry entry = trees.catalog().entry(id);
            Optional<RelativePath> directory = entry == null
                            || !(entry.content() instanceof Content.File)
                            || incoming.since(id) == null
                            || steps.isFailing(id)
                    ? Optional.empty()
                    : directories.computeIfAbsent(
                            entry.parent(),
                            parent -> trees.catalog().read(view -> Optional.ofNullable(view.path(parent))));
            incoming.defer(takeOut(position, entry, problems.refusal(id)), directory);
        }
    }

    /// Returns the backlog entries that may be moved from memory to disk, earliest first. An entry with a local
    /// change has to stay in memory, so that the change is still proposed.
    private List<Position> deferrable() {
        return incoming.window().stream()
                .filter(id -> !id.equals(EntryId.ROOT))
                .filter(id ->
                        trees.index().of(id).stream().map(IndexRecord::inode).allMatch(this::isUnchanged))
                .map(id -> new Position(
                        incoming.range(id, () -> trees.catalog().entry(id), backlog.handledIndex())
                                .last(),
                        id))
                .sorted()
                .toList();
    }

    private boolean isUnchanged(Inode file) {
        return !trees.observation().isDiffering(file)
                && !backlog.outgoing().contains(file)
                && trees.observation().item(file) != null;
    }

    private DeferredEntries.Deferred takeOut(Position position, @Nullable Entry entry, Optional<Problem> refusal) {
        EntryId id = position.id();
        DeferredEntries.Followers followers = problems.isOpen(id, refusal)
                ? DeferredEntries.Followers.NONE
                : DeferredEntries.Followers.of(entry, trees.index().main(id));
        OptionalInt ordered = steps.order().isPassedOver(id)
                ? OptionalInt.empty()
                : trees.agreed().orderedKey(id);
        Optional<RemoteChange.Since> since = Optional.ofNullable(incoming.since(id));
        steps.forget(id);
        backlog.queue().forget(id);
        backlog.dropFilesOf(id);
        return new DeferredEntries.Deferred(position, since, followers, ordered, refusal);
    }

    /// Loads the next backlog entries from disk if too few of the entries in memory are making progress.
    private void advance(long nowNanos) {
        boolean isWriting = steps.done() != stepsDone;
        if (isWriting || steps.isFetching()) {
            stepsDone = steps.done();
            progressNanos = nowNanos;
        }
        if (steps.isFetchingFull() || (deferred.isPassOver() && !isNextPassDue(nowNanos))) {
            return;
        }
        if ((isWriting || steps.isBehind())
                && size() > entriesMax / 4
                && nowNanos - examinedNanos < CHECK_EVERY_NANOS) {
            return;
        }
        examinedNanos = nowNanos;
        boolean isStalled = nowNanos - progressNanos >= STALLED_NANOS;
        List<Position> entries = deferrable();
        Predicate<Position> isBlocked = (isStalled ? Set.copyOf(entries) : blocked(entries, nowNanos))::contains;
        long inProgress = entries.stream()
                .filter(entry -> !deferred.isAhead(entry) && !isBlocked.test(entry))
                .count();
        if (inProgress > entriesMax / 4) {
            return;
        }
        deferBlocked(entries.stream().filter(isBlocked).toList());
        if (deferred.isPassOver()) {
            pass = new Pass(incoming.size(), nowNanos, OptionalLong.empty());
        }
        backlog.load(Math.max(1, entriesMax / 2), deferred.isPassOver());
        idle = Set.of();
        progressNanos = nowNanos;
    }

    /// Returns the backlog entries that are making no progress. If reconciliation is about to run again, an entry
    /// is returned only if it also made no progress at the previous check. The next run may unblock the entry,
    /// for example because the entry's directory was just created.
    private Set<Position> blocked(List<Position> entries, long nowNanos) {
        boolean isReviewDue = nowNanos - reviewedNanos >= CHECK_EVERY_NANOS;
        if (backlog.isPlanDue() && !isReviewDue) {
            return Set.of();
        }
        Set<Position> before = idle;
        idle = entries.stream()
                .filter(entry -> !problems.isUnderWay(entry.id()))
                .collect(Collectors.toSet());
        reviewedNanos = nowNanos;
        return backlog.isPlanDue() ? idle.stream().filter(before::contains).collect(Collectors.toSet()) : idle;
    }

    private boolean isNextPassDue(long nowNanos) {
        long endedNanos = pass.endedNanos().orElse(nowNanos);
        pass = new Pass(pass.entries(), pass.begunNanos(), OptionalLong.of(endedNanos));
        long pauseNanos = Math.clamp(PAUSE * (endedNanos - pass.begunNanos()), CHECK_EVERY_NANOS, PAUSE_NANOS_MAX);
        return incoming.size() < pass.entries() || nowNanos - endedNanos >= pauseNanos;
    }

    /// Moves blocked entries from memory to disk. A limited number of unwritable entries stays in memory, so that
    /// the status can list them. A limited number of symlinks also stays, because deletions wait for symlinks.
    private void deferBlocked(List<Position> blocked) {
        int listed = 0;
        int links = 0;
        for (Position position : blocked) {
            EntryId id = position.id();
            Optional<Problem> refusal = problems.refusal(id);
            Entry entry = trees.catalog().entry(id);
            boolean isLink = entry != null && entry.content() instanceof Content.Symlink;
            if (isLink
                    ? ++links > entriesMax / 8
                    : refusal.isEmpty() || ++listed > Math.min(Limits.REFUSALS_MAX, entriesMax / 8)) {
                incoming.deferBlocked(takeOut(position, entry, refusal));
            }
        }
    }
}
