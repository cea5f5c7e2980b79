package dev.lockstep.replication.replica;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.inbound.PlacementProblems;
import dev.lockstep.replication.replica.inbound.Steps;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Implements the local waits of `lockstep sync`. `verify.Barrier` uses this class for the waits that involve no
/// other node.
///
/// A caller waits either until earlier changes in this folder are committed, or until this folder has the commits
/// up to a log index. Both kinds of wait can be limited to a [Subtree]. Only the control loop uses this class.
final class LocalBarriers implements TurnTaker {
    private final Scans scans;
    private final Observation observation;

    private final SubtreeFiles files;
    private final DeletionGuard guard;
    private final Backlog backlog;
    private final Steps steps;
    private final PlacementProblems problems;
    private final List<ScanWait> scanWaits = new ArrayList<>();
    private final List<Waiting> waiting = new ArrayList<>();
    private final List<Placing> placing = new ArrayList<>();
    private final List<Arriving> arriving = new ArrayList<>();

    /// A caller that waits until the change hints up to a sequence number have been scanned.
    private record ScanWait(Subtree subtree, long sequence, CompletableFuture<Void> scanned) {}

    /// A caller that waits until commits are written to the folder.
    ///
    /// @param entries the entries to wait for; an empty set means all entries
    /// @param placed completes with the paths and error reasons of the entries that cannot be written
    private record Placing(long logIndex, Set<EntryId> entries, CompletableFuture<List<Problem>> placed) {}

    private static final class Waiting {
        private final Subtree subtree;
        private final long sequence;
        private final CompletableFuture<?> passed;
        private final BooleanSupplier pass;
        /// The files whose changes are not committed yet. Null until the changes that were reported before
        /// this wait began have all been scanned.
        private @Nullable AwaitedFiles differing;

        /// The result of [#invalidations] when the files in `differing` were collected.
        private long invalidations;

        private <T> Waiting(Subtree subtree, long sequence, CompletableFuture<T> passed, Supplier<T> result) {
            this.subtree = subtree;
            this.sequence = sequence;
            this.passed = passed;
            this.pass = () -> passed.complete(result.get());
        }
    }

    private static final class Arriving {
        private final Subtree subtree;
        private final long logIndex;
        private final CompletableFuture<Void> arrived;
        /// The entries that still have to be written to the folder. Null until the control loop knows all
        /// commits up to `logIndex`.
        private @Nullable Set<EntryId> left;

        private Arriving(Subtree subtree, long logIndex, CompletableFuture<Void> arrived) {
            this.subtree = subtree;
            this.logIndex = logIndex;
            this.arrived = arrived;
        }
    }

    LocalBarriers(Scans scans, SubtreeFiles files, DeletionGuard guard, Steps steps, PlacementProblems problems) {
        this.scans = scans;
        this.files = files;
        this.observation = files.observation();
        this.guard = guard;
        this.backlog = files.backlog();
        this.steps = steps;
        this.problems = problems;
    }

    /// Starts waiting for the scans that have been requested so far.
    void addScan(Subtree subtree, CompletableFuture<Void> scanned) {
        scanWaits.add(new ScanWait(subtree, scans.lastSequence(), scanned));
    }

    /// Starts waiting for the local changes in a subtree to be committed.
    ///
    /// @param passed completes with `result` when all reported changes are scanned, and the cluster has accepted
    ///     or rejected each of them
    <T> void add(Subtree subtree, CompletableFuture<T> passed, Supplier<T> result) {
        waiting.add(new Waiting(subtree, scans.lastSequence(), passed, result));
    }

    /// Starts waiting for the commits in a subtree to be written to the folder. The wait continues even if this
    /// node currently cannot write a file.
    ///
    /// @param arrived completes once all commits up to `logIndex` in the subtree are in the folder
    void addArrival(Subtree subtree, long logIndex, CompletableFuture<Void> arrived) {
        arriving.add(new Arriving(subtree, logIndex, arrived));
    }

    /// Starts waiting for commits to be written to the folder. Entries that this node cannot write are skipped.
    ///
    /// @param entries the entries to wait for; an empty set means all entries
    /// @param placed completes once each commit up to `logIndex` is either in the folder or cannot be written
    void addPlaced(long logIndex, Set<EntryId> entries, CompletableFuture<List<Problem>> placed) {
        entries.forEach(backlog::load);
        placing.add(new Placing(logIndex, entries, placed));
    }

    /// Returns the log index up to which the folder has every commit, except for entries that cannot be written.
    long passableIndex() {
        return problems.passableIndex(
                backlog.isComplete()
                        ? Math.min(
                                backlog.handledIndex(),
                                backlog.incoming().deferred().passableIndex())
                        : 0,
                backlog.incoming().window());
    }

    @Override
    public void step(long nowNanos) {
        long handledIndex = backlog.isComplete() ? backlog.handledIndex() : 0;
        Set<EntryId> toPlace = backlog.incoming().window();
        // Drop the waits that their callers have cancelled.
        placing.removeIf(one -> one.placed().isDone());
        if (placing.stream().anyMatch(this::mayHavePassed)) {
            long passable = passableIndex();
            placing.removeIf(one -> isPassed(one, handledIndex, toPlace, passable));
        }
        arriving.removeIf(one -> one.arrived.isDone() || hasArrived(one, handledIndex));
        scanWaits.removeIf(one -> one.scanned().isDone()
                || (scans.hasScanned(one.subtree(), one.sequence())
                        && one.scanned().complete(null)));
        waiting.removeIf(barrier -> barrier.passed.isDone());

        waiting.removeIf(barrier -> {
            if (barrier.invalidations != invalidations()) {
                barrier.invalidations = invalidations();
                barrier.differing = null;
            }
            if (barrier.differing == null
                    && (observation.areAllListed() || guard.haltReason() != null)
                    && scans.hasScanned(barrier.subtree, barrier.sequence)) {
                barrier.differing = files.awaited(barrier.subtree);
            }
            if (barrier.differing != null) {
                barrier.differing.update(
                        file -> needsNoWait(file) || scans.changing().isPassable(file, barrier.sequence));
                scans.kinds().live().hurry(barrier.differing.files());
            }
            return barrier.differing != null && barrier.differing.files().isEmpty() && barrier.pass.getAsBoolean();
        });
    }

    /// Changes whenever a barrier has to collect its files again. A replaced directory can reveal missing files, a
    /// change that was returned to the scan queue looks committed, and the end of a halt releases skipped changes.
    private long invalidations() {
        return 2 * (steps.replacedDirectories() + scans.memory().putBackCount()) + (guard.haltReason() == null ? 0 : 1);
    }

    private boolean hasArrived(Arriving one, long handledIndex) {
        if (!backlog.isComplete() || handledIndex < one.logIndex) {
            return false;
        }
        if (one.left == null && backlog.incoming().deferred().placedIndex() < one.logIndex) {
            // Some pending entries did not fit into memory. Their paths are unknown here, so any of them may
            // be in the subtree.
            return false;
        }
        if (one.left == null) {
            one.left = new HashSet<>(files.unplaced(one.subtree, one.logIndex).keySet());
        }
        one.left.removeIf(id -> !backlog.incoming().contains(id));
        return one.left.isEmpty() && !hasUncommittedSurvivor(one.subtree) && one.arrived.complete(null);
    }

    /// Returns whether the subtree has a file that was deleted on another node, but kept here because of a local
    /// change. Such a file is missing from the catalog until it is committed again.
    private boolean hasUncommittedSurvivor(Subtree subtree) {
        return observation.survivors().stream()
                .anyMatch(
                        file -> !needsNoWait(file) && files.path(file, subtree).isPresent());
    }

    /// Looks only at the head of the queue, so that a wait costs nothing for each queued change.
    private boolean mayHavePassed(Placing one) {
        return !one.entries().isEmpty() || !backlog.queue().hasAnyUpTo(one.logIndex());
    }

    private boolean isPassed(Placing one, long handledIndex, Set<EntryId> toPlace, long passable) {
        Set<EntryId> left = toPlace;
        long reached = passable;
        if (!one.entries().isEmpty()) {
            left = new HashSet<>(one.entries());
            left.removeIf(id -> !backlog.incoming().contains(id));
            reached = problems.passableIndex(handledIndex, left);
        }
        return reached >= one.logIndex() && one.placed().complete(refusals(one.logIndex(), left));
    }

    private List<Problem> refusals(long logIndex, Set<EntryId> left) {
        return Stream.concat(problems.refusals(logIndex, left).stream(), problems.edits().obstacles(left).stream())
                .toList();
    }

    /// Returns whether `lockstep sync` does not have to wait for the file. That is the case if the file has no
    /// uncommitted change, or if replication of the change is halted.
    private boolean needsNoWait(Inode file) {
        return (guard.haltReason() != null && isHalted(file))
                || !(backlog.outgoing().contains(file) || observation.isDiffering(file));
    }

    private boolean isHalted(Inode file) {
        if (guard.isHaltedForAge()) {
            return true;
        }
        Item item = observation.item(file);
        return item == null ? observation.isMissing(file) && guard.isHalted(file) : guard.isKept(item.diskName(), file);
    }

    // --- what a barrier is waiting for ---

    /// Returns the uncommitted paths in the subtree that `lockstep sync` skips instead of waiting for them.
    AwaitedPaths skipped(Subtree subtree) {
        return AwaitedPaths.of(Stream.empty(), obstacles(subtree));
    }

    AwaitedPaths uncommitted(Subtree subtree, List<Problem> lackingSpace) {
        return AwaitedPaths.of(
                Stream.concat(
                        scans.some(scans.size()).stream().filter(subtree::contains),
                        paths(files.changed(subtree).stream(), subtree)),
                Stream.concat(obstacles(subtree), in(subtree, lackingSpace)));
    }

    AwaitedPaths unplaced(Subtree subtree, long logIndex) {
        Map<EntryId, RelativePath> left = files.unplaced(subtree, logIndex);
        return AwaitedPaths.of(left.values().stream(), problems.refusals(logIndex, left.keySet()).stream());
    }

    private Stream<Problem> obstacles(Subtree subtree) {
        return Stream.concat(
                Stream.concat(
                        in(subtree, scans.unreadable().some(Integer.MAX_VALUE)),
                        in(subtree, scans.changing().all())),
                paths(observation.differing().stream().filter(this::isHalted), subtree)
                        .map(path -> new Problem(
                                path,
                                guard.isHaltedForAge()
                                        ? "the folder was restored to an older state"
                                        : "deletions are halted")));
    }

    private Stream<RelativePath> paths(Stream<Inode> some, Subtree subtree) {
        return some.flatMap(file -> files.path(file, subtree).stream());
    }

    private static Stream<Problem> in(Subtree subtree, List<Problem> problems) {
        return problems.stream().filter(one -> subtree.contains(one.path()));
    }
}
