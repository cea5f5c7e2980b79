package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.replication.replica.core.CommitPositions.Range;
import dev.lockstep.replication.replica.core.DeferredEntries.Deferred;
import dev.lockstep.replication.replica.core.RemoteChange.Held;
import dev.lockstep.replication.replica.core.RemoteChange.Since;
import dev.lockstep.replication.replica.core.RemoteChange.Suspended;
import dev.lockstep.replication.scan.observed.HeapBounds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Owns the state of each [RemoteChange]. A limited number of entries is kept in memory, and is called the window.
/// The others are [DeferredEntries]. Only the control loop uses this class.
public final class IncomingChanges {
    private static final RemoteChange READY = new RemoteChange.Ready(false);
    private static final RemoteChange PASSED = new RemoteChange.Ready(true);

    private final Map<EntryId, Pending> window = new LinkedHashMap<>();
    private final int windowMax;
    private final DeferredEntries deferred;
    private final CommitPositions positions = new CommitPositions();
    private int queued;
    /// Whether the backlog has outgrown the window, and still has entries from a full comparison with the catalog.
    private boolean hasOverflowed;

    /// `since` and `range` are null while the commits of the entry are unknown.
    private static final class Pending {
        private RemoteChange state = READY;
        private @Nullable Since since;
        private @Nullable Range range;
        /// Whether the folder may lack unknown commits, which are older than `since`.
        private boolean hasMissedCommits;
        /// Whether a plan has compared the entry since its last commit or suspension.
        private boolean isCompared;

        private long indexBefore() {
            return since == null || hasMissedCommits ? 0 : since.logIndex() - 1;
        }
    }

    IncomingChanges(HeapBounds bounds) {
        this.windowMax = bounds.filesMax();
        this.deferred = new DeferredEntries(bounds.workspace(), windowMax);
    }

    // --- transitions ---

    /// @param isComplete see [Backlog#isComplete]
    /// @param isLacking whether the folder has no file for an entry
    void committed(Applied commit, boolean isComplete, Predicate<EntryId> isLacking, long nowNanos) {
        Since now = new Since(commit.logIndex(), nowNanos, commit.operation().map(OperationId::node));
        Map<EntryId, Revision> deletions = CommitPositions.deletions(commit);
        for (EntryId id : commit.touched()) {
            Pending before = window.get(id);
            boolean wasDeferred = load(id);
            Pending entry = record(id);
            entry.range = positions.after(
                    commit,
                    id,
                    deletions,
                    before == null ? null : before.range,
                    isComplete && before == null && !wasDeferred);
            entry.isCompared = false;
            // The running comparison would have found such an entry, if the commit had not come first.
            boolean wasMissed = !isComplete && before == null && keepsContentAndName(id, commit) && isLacking.test(id);
            entry.hasMissedCommits |= wasMissed;
            entry.since = wasDeferred || wasMissed || entry.since != null ? entry.since : now;
        }
    }

    private static boolean keepsContentAndName(EntryId id, Applied commit) {
        Entry entry = commit.entries().get(id);
        return entry != null
                && entry.revision().logIndex() < commit.logIndex()
                && !commit.moved().contains(id);
    }

    /// The entry may differ from the folder for another reason than a commit.
    public void changed(EntryId id) {
        var _ = record(id);
    }

    /// A full comparison with the catalog has found that the entry differs from the folder.
    void found(Deferred entry) {
        Pending pending = window.get(entry.id());
        if (pending == null) {
            defer(entry, Optional.empty());
        } else {
            pending.hasMissedCommits |= pending.since == null;
        }
    }

    /// A plan has compared the entries that are not suspended, and those in `left` still differ.
    void compared(Set<EntryId> left) {
        window.entrySet().removeIf(one -> !(one.getValue().state instanceof Suspended) && !left.contains(one.getKey()));
        left.forEach(id -> record(id).isCompared = true);
    }

    /// Replaces the verdicts of the previous plan.
    ///
    /// @param considered all entries that the ordering rules were asked about
    public void hold(Map<EntryId, RemoteChange> verdicts, Set<EntryId> considered) {
        window.forEach((id, entry) -> {
            if (!(entry.state instanceof Suspended)) {
                entry.state = verdicts.getOrDefault(id, considered.contains(id) ? PASSED : READY);
            }
        });
        hasOverflowed = size() > windowMax
                || (hasOverflowed
                        && (!deferred.isEmpty() || window.values().stream().anyMatch(one -> one.since == null)));
    }

    public void suspend(EntryId id, Suspended reason) {
        set(record(id), reason);
    }

    /// Returns false if the entry was not suspended for this reason.
    public boolean resume(EntryId id, Suspended reason) {
        boolean isSuspended = is(id, reason);
        if (isSuspended) {
            set(record(id), READY);
        }
        return isSuspended;
    }

    /// Nothing is left to write for the entry.
    public void finished(EntryId id) {
        Pending entry = window.remove(id);
        if (entry != null) {
            set(entry, READY);
        }
    }

    /// Moves an entry to disk until its turn, see [DeferredEntries#addPending].
    public void defer(Deferred entry, Optional<RelativePath> directory) {
        finished(entry.id());
        deferred.addPending(entry, directory);
    }

    /// Moves an entry that cannot be written now to disk, until the next pass over the deferred entries.
    public void deferBlocked(Deferred entry) {
        finished(entry.id());
        deferred.add(entry);
    }

    /// Moves an entry from disk into the window. Returns false if it was not deferred.
    boolean load(EntryId id) {
        Deferred entry = deferred.remove(id);
        if (entry != null) {
            load(entry);
        }
        return entry != null;
    }

    void load(Deferred entry) {
        Pending pending = record(entry.id());
        pending.isCompared = false;
        pending.since = entry.since().orElse(null);
        pending.hasMissedCommits |= pending.since == null;
        pending.range = pending.range != null
                ? pending.range
                : new Range(new Revision(entry.logIndex(), 0), entry.position().revision(), 0);
    }

    private Pending record(EntryId id) {
        return window.computeIfAbsent(id, _ -> new Pending());
    }

    private void set(Pending entry, RemoteChange state) {
        queued += (state == Suspended.QUEUED ? 1 : 0) - (entry.state == Suspended.QUEUED ? 1 : 0);
        entry.state = state;
        entry.isCompared = false;
    }

    // --- queries ---

    public Optional<RemoteChange> stateOf(EntryId id) {
        Pending entry = window.get(id);
        return Optional.ofNullable(entry == null ? deferred.get(id) : entry.state);
    }

    public Optional<Held> held(EntryId id) {
        Pending entry = window.get(id);
        return entry != null && entry.state instanceof Held held ? Optional.of(held) : Optional.empty();
    }

    public boolean is(EntryId id, Suspended reason) {
        Pending entry = window.get(id);
        return entry != null && entry.state == reason;
    }

    /// See [Suspended#isOutOfOrder].
    public boolean isSuspendedOutOfOrder(EntryId id) {
        Pending entry = window.get(id);
        return entry != null && Suspended.isOutOfOrder(entry.state);
    }

    public Set<EntryId> window() {
        return Collections.unmodifiableSet(window.keySet());
    }

    public NavigableSet<EntryId> inState(Predicate<RemoteChange> isWanted) {
        return window.entrySet().stream()
                .filter(one -> isWanted.test(one.getValue().state))
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /// The entries that are not in the [PlacingQueue].
    ///
    /// @param comparedIndex the log index up to which a plan has compared all of them
    /// @param isCatchingUp whether some have no verdict of the ordering rules, because they are deferred or are
    ///     being downloaded out of order
    public record Unqueued(long comparedIndex, List<Held> held, boolean isCatchingUp) {}

    public Unqueued unqueued() {
        long comparedIndex = Long.MAX_VALUE;
        List<Held> held = new ArrayList<>();
        boolean isCatchingUp = !deferred.isEmpty();
        for (Pending entry : isAnyUnqueued() ? withoutRoot() : List.<Pending>of()) {
            isCatchingUp |= Suspended.isOutOfOrder(entry.state);
            if (entry.state != Suspended.QUEUED && !entry.isCompared) {
                comparedIndex = Math.min(comparedIndex, entry.indexBefore());
            }
            if (entry.state instanceof Held one) {
                held.add(one);
            }
        }
        return new Unqueued(comparedIndex, held, isCatchingUp);
    }

    /// Returns whether an entry is waiting to be written to the folder because of a commit.
    public boolean isAnyCommitted() {
        return !deferred.isEmpty()
                || window.values().stream().anyMatch(one -> one.since != null || one.hasMissedCommits);
    }

    boolean isAnyUnqueued() {
        return size() > queued;
    }

    public DeferredEntries deferred() {
        return deferred;
    }

    public CommitPositions positions() {
        return positions;
    }

    /// Returns the number of entries, both in memory and on disk.
    public long size() {
        return window.size() + deferred.size();
    }

    public boolean contains(EntryId id) {
        return stateOf(id).isPresent();
    }

    public @Nullable Since since(EntryId id) {
        Pending entry = window.get(id);
        return entry == null ? null : entry.since;
    }

    /// Returns the node that has made the earliest pending change of the entry, if that is known.
    public Optional<NodeId> origin(EntryId id) {
        return Optional.ofNullable(since(id)).flatMap(Since::node);
    }

    /// Returns whether the folder may lack commits of the entry that are older than [#since].
    boolean mayHaveMissedCommits(EntryId id) {
        Pending entry = window.get(id);
        return entry != null && entry.hasMissedCommits;
    }

    /// Returns the last log index at which the folder's copy of the entry was up to date; 0 if that is unknown.
    public long indexBefore(EntryId id) {
        Pending entry = window.get(id);
        // A file without a catalog entry uses the id of the root directory as a placeholder.
        return id.equals(EntryId.ROOT) ? Long.MAX_VALUE : entry == null ? 0 : entry.indexBefore();
    }

    private Collection<Pending> withoutRoot() {
        Pending root = window.get(EntryId.ROOT);
        return root == null
                ? window.values()
                : window.values().stream().filter(one -> !one.equals(root)).toList();
    }

    /// Returns the lowest [#indexBefore] in the window.
    long lowestIndexBefore() {
        long lowest = Long.MAX_VALUE;
        for (Pending entry : withoutRoot()) {
            lowest = Math.min(lowest, entry.indexBefore());
        }
        return lowest;
    }

    /// Returns the log positions of the entry's pending changes. They are estimated if its commits are unknown.
    ///
    /// @param entry supplies the catalog entry for the estimate; supplies null if the entry was deleted
    public Range range(EntryId id, Supplier<@Nullable Entry> entry, long handledIndex) {
        Pending pending = Objects.requireNonNullElseGet(window.get(id), Pending::new);
        if (pending.range == null) {
            Entry now = entry.get();
            pending.range = new Range(
                    Revision.NONE,
                    now == null ? CommitPositions.deletedBy(handledIndex) : CommitPositions.estimate(now),
                    0);
        }
        return pending.range;
    }

    /// Returns whether the entry has to be written to the folder in commit order. The only exception is an entry that a
    /// full comparison with the catalog has found, if the backlog is too large for memory. Without this exception,
    /// every later commit would have to wait for that whole backlog.
    public boolean isInOrder(EntryId id) {
        return since(id) != null || !isOverflowing();
    }

    private boolean isOverflowing() {
        return hasOverflowed || size() > windowMax;
    }

    /// Returns the entries that are ready and not [in order][#isInOrder], and that no plan has compared since they
    /// became ready.
    public List<EntryId> uncomparedOutOfOrder() {
        List<EntryId> found = new ArrayList<>();
        if (isOverflowing()) {
            window.forEach((id, entry) -> {
                if (entry.state instanceof RemoteChange.Ready && !entry.isCompared && entry.since == null) {
                    found.add(id);
                }
            });
        }
        return found;
    }
}
