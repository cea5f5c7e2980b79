package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.replica.core.AgreedPaths;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.DeferredEntries;
import dev.lockstep.replication.replica.core.DeferredEntries.Position;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.observed.Observation;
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

/// Limits the number of entries that one plan covers. The [Backlog] keeps a window of entries on the heap, and
/// stores the rest as [DeferredEntries]. If the whole backlog fits into the window, nothing is deferred.
/// Otherwise these rules apply:
///
/// - A full window keeps its earliest entries, so that files are still placed in commit order.
/// - When most entries in the window have been placed, the next deferred entries are loaded.
/// - Blocked entries are deferred to make space. They are tried again in the next pass over the deferred entries.
///   That pass begins immediately if the previous pass placed anything, and after a pause otherwise.
///
/// Only the control loop uses this class.

public final class BacklogWindow implements TurnTaker {
    /// An entry that has had no step for this long counts as blocked, even if plans are busy with other entries.
    private static final long CHECK_EVERY_NANOS = 1_000_000_000L;
    /// If nothing is placed or fetched for this long, all entries in the window count as blocked.
    private static final long STALLED_NANOS = 30_000_000_000L;
    /// The pause after a pass that has placed nothing, as a multiple of the duration of that pass.
    private static final int PAUSE = 10;

    private static final long PAUSE_NANOS_MAX = 300_000_000_000L;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final ProposedFiles undecided;
    private final Backlog backlog;
    private final AgreedPaths agreed;
    private final DeferredEntries deferred;
    private final Steps steps;
    private final PlacementProblems problems;
    private final BooleanSupplier isFirstScanDone;
    private final int entriesMax;

    private long checkedPlans;
    private long checkedNanos;
    /// The entries that had no step at the last review. `reviewedNanos` is the time of that review.
    private Set<Position> idle = Set.of();

    private long reviewedNanos;
    private long progressNanos;
    private long stepsDone;
    private Pass pass = new Pass(Long.MAX_VALUE, 0, OptionalLong.empty());

    /// One pass over the deferred entries.
    ///
    /// @param entries the size of the backlog when the pass began
    /// @param endedNanos the time at which the pass ended; empty while it is in progress
    private record Pass(long entries, long begunNanos, OptionalLong endedNanos) {}

    /// @param isFirstScanDone tells whether the first scan has ended. The window does not advance before that,
    ///     because the folder may already have the files
    public BacklogWindow(FolderTrees trees, Steps steps, PlacementProblems problems, BooleanSupplier isFirstScanDone) {
        this.catalog = trees.catalog();
        this.index = trees.index();
        this.observation = trees.observation();
        this.undecided = trees.disk().undecided();
        this.backlog = trees.backlog();
        this.agreed = trees.agreed();
        this.deferred = backlog.deferred();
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
            progressNanos = nowNanos;
        } else if (isPlanned || nowNanos - checkedNanos >= CHECK_EVERY_NANOS) {
            checkedNanos = nowNanos;
            if (!backlog.loadIfAllFit() && backlog.isComplete() && isFirstScanDone.getAsBoolean()) {
                advance(nowNanos);
            }
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return deferred.isEmpty() ? NEVER : Math.max(0, checkedNanos + CHECK_EVERY_NANOS - nowNanos);
    }

    /// Limits the size of the window while commits arrive but no plan is made. The limit is twice the usual size,
    /// so that entries normally get one plan before they are deferred.
    public void limit() {
        if (size() > 2 * entriesMax) {
            deferLatest();
        }
    }

    private int size() {
        return backlog.dirty().entries().size() - backlog.deleted().held().size();
    }

    private void deferLatest() {
        if (size() <= entriesMax) {
            return;
        }
        List<Position> entries = deferrable();
        Map<EntryId, Optional<RelativePath>> directories = new HashMap<>();
        for (Position position : entries.subList(Math.min(entries.size(), entriesMax), entries.size())) {
            EntryId id = position.id();
            Entry entry = catalog.read(view -> view.entry(id));
            Optional<RelativePath> directory = entry == null
                            || !(entry.content() instanceof Content.File)
                            || backlog.since(id) == null
                            || problems.isHopeless(id)
                    ? Optional.empty()
                    : directories.computeIfAbsent(
                            entry.parent(), parent -> catalog.read(view -> Optional.ofNullable(view.path(parent))));
            deferred.addPending(takeOut(position, entry, problems.refusal(id)), directory);
        }
    }

    /// Returns the entries in the window that may be deferred, earliest first. An entry with a local change is
    /// not deferrable, because its file has to stay in the plans.
    private List<Position> deferrable() {
        return backlog.dirty().entries().stream()
                .filter(id ->
                        !id.equals(EntryId.ROOT) && !backlog.deleted().held().contains(id))
                .filter(id -> index.of(id).stream().map(IndexRecord::inode).allMatch(this::isUnchanged))
                .map(backlog::position)
                .sorted()
                .toList();
    }

    private boolean isUnchanged(Inode file) {
        return !observation.isDiffering(file) && !undecided.contains(file) && observation.item(file) != null;
    }

    private DeferredEntries.Deferred takeOut(Position position, @Nullable Entry entry, Optional<Problem> refusal) {
        EntryId id = position.id();
        DeferredEntries.Followers followers = problems.isOpen(id, refusal)
                ? DeferredEntries.Followers.NONE
                : DeferredEntries.Followers.of(entry, index.main(id));
        OptionalInt ordered = steps.order().isPassedOver(id) ? OptionalInt.empty() : agreed.orderedKey(id);
        Optional<Backlog.Since> since = Optional.ofNullable(backlog.since(id));
        steps.forget(id);
        backlog.remove(id);
        return new DeferredEntries.Deferred(position, since, followers, ordered, refusal);
    }

    /// Loads the next deferred entries if too few entries in the window are making progress.
    private void advance(long nowNanos) {
        if (steps.done() != stepsDone || steps.isFetching()) {
            stepsDone = steps.done();
            progressNanos = nowNanos;
        }
        if (steps.isFetchingFull() || (deferred.isPassOver() && !isNextPassDue(nowNanos))) {
            return;
        }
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
            pass = new Pass(backlog.size(), nowNanos, OptionalLong.empty());
            deferred.beginPass();
        }
        backlog.load(Math.max(1, entriesMax / 2));
        idle = Set.of();
        progressNanos = nowNanos;
    }

    /// Returns the entries that count as blocked because they have no step in progress. While another plan is
    /// due, an entry has to be idle in two reviews. That plan may give it a step, for example because its
    /// directory was just created.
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
        return backlog.size() < pass.entries() || nowNanos - endedNanos >= pauseNanos;
    }

    /// Defers the blocked entries, with two limited exceptions. Some entries that cannot be written stay in the
    /// window, so that the status lists them. Some symlinks stay too, because deletions wait for them.
    private void deferBlocked(List<Position> blocked) {
        int listed = 0;
        int links = 0;
        for (Position position : blocked) {
            EntryId id = position.id();
            Optional<Problem> refusal = problems.refusal(id);
            Entry entry = catalog.<@Nullable Entry>read(view -> view.entry(id));
            boolean isLink = entry != null && entry.content() instanceof Content.Symlink;
            if (isLink
                    ? ++links > entriesMax / 8
                    : refusal.isEmpty() || ++listed > Math.min(Limits.REFUSALS_MAX, entriesMax / 8)) {
                deferred.addBlocked(takeOut(position, entry, refusal));
            }
        }
    }
}
