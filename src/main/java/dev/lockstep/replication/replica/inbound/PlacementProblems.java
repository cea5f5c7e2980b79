package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Explains why a committed entry has not been written to the folder yet, and whether the delay is likely to end
/// by itself. This class changes no state. Only the control loop uses it.
public final class PlacementProblems {
    private final FolderTrees trees;
    private final StepRetries retries;
    private final PlacingOrder order;
    private final LocalEdits edits;

    public PlacementProblems(FolderTrees trees, StepRetries retries, PlacingOrder order, LocalEdits edits) {
        this.trees = trees;
        this.retries = retries;
        this.order = order;
        this.edits = edits;
    }

    public LocalEdits edits() {
        return edits;
    }

    /// Returns whether the entry is waiting for a program to close its file.
    ///
    /// @param refusal the result of [#refusal] for the entry
    public boolean isOpen(EntryId id, Optional<Problem> refusal) {
        return retries.isExplained(RetryKey.of(id), ErrorCode.FILE_OPEN)
                || refusal.filter(problem -> problem.code() == ErrorCode.FILE_OPEN)
                        .isPresent();
    }

    /// Returns whether the entry is likely to be written to the folder soon. An error that has lasted less than
    /// 500 ms is ignored.
    boolean isUnderWay(EntryId id) {
        if (trees.incoming().is(id, RemoteChange.Suspended.NEXT_TURN)) {
            return true;
        }
        return (!order.isBlocked(id) || retries.isExplained(RetryKey.of(id)))
                && RetryKey.all(id, trees.index())
                        .anyMatch(key -> retries.isWaiting(key)
                                && (retries.isExplained(key)
                                        ? retries.refusal(key).isEmpty()
                                        : !retries.isFailing(key)));
    }

    /// Returns the log index up to which the folder has every commit, with two exceptions: entries that cannot be
    /// written, and entries that [LocalEdits] skips. Unlike `Backlog.placedIndex`, the result must never be used
    /// to decide what is durable, because those entries are missing from the folder.
    public long passableIndex(long handledIndex, Set<EntryId> waiting) {
        long lowest = handledIndex;
        for (EntryId id : waiting) {
            long before = trees.incoming().indexBefore(id);
            if (before < lowest && refusal(id).isEmpty()) {
                lowest = edits.isPassable(id) ? lowest : before;
            }
        }
        return lowest;
    }

    /// Returns some of the reasons why entries that were committed up to `logIndex` cannot be written to the
    /// folder, sorted by path.
    public List<Problem> refusals(long logIndex, Set<EntryId> waiting) {
        return !isAnyRefused()
                ? List.of()
                : waiting.stream()
                        .filter(id -> trees.incoming().indexBefore(id) < logIndex)
                        .flatMap(id -> refusal(id).stream())
                        .distinct()
                        .sorted(Comparator.comparing(Problem::path))
                        .limit(Limits.REFUSALS_MAX)
                        .toList();
    }

    /// Returns the reason why an entry cannot be written to the folder. The cause may be the entry itself, an
    /// earlier entry that has to be written first, or a missing ancestor directory that cannot be created.
    public Optional<Problem> refusal(EntryId id) {
        if (!isAnyRefused()) {
            return Optional.empty();
        }
        Optional<Problem> own = ownRefusal(id).or(() -> behindRefusal(id));
        return own.isPresent()
                ? own
                : trees.catalog().read(view -> {
                    Entry entry = view.entry(id);
                    while (entry != null
                            && !entry.parent().equals(EntryId.ROOT)
                            && trees.index().main(entry.parent()) == null) {
                        Optional<Problem> above = ownRefusal(entry.parent());
                        if (above.isPresent()) {
                            return above;
                        }
                        entry = view.entry(entry.parent());
                    }
                    return Optional.empty();
                });
    }

    /// If the entry is waiting for another entry that cannot be written, returns a problem that names the other
    /// entry and its error.
    private Optional<Problem> behindRefusal(EntryId id) {
        return order.blocker(id)
                .flatMap(this::ownRefusal)
                .flatMap(cause -> trees.incoming()
                        .held(id)
                        .map(one -> new Problem(
                                one.change().path(),
                                ErrorCode.BLOCKED,
                                cause.code() == ErrorCode.BLOCKED
                                        ? cause.reason()
                                        : "it waits for " + cause.path() + ", which cannot be placed: "
                                                + cause.reason())));
    }

    private Optional<Problem> ownRefusal(EntryId id) {
        return RetryKey.all(id, trees.index())
                .flatMap(key -> retries.refusal(key).stream())
                .findFirst()
                .or(() -> trees.incoming().deferred().refusal(id));
    }

    private boolean isAnyRefused() {
        return retries.isAnyExplained() || trees.incoming().deferred().isAnyRefused();
    }

    /// Returns the entries that cannot be written to the folder, followed by the entries that are blocked behind
    /// them.
    public List<Problem> unplaceable(int limit) {
        List<Problem> own = retries.problems(limit);
        Stream<Problem> behind = isAnyRefused()
                ? trees.incoming().window().stream().flatMap(id -> behindRefusal(id).stream())
                : Stream.empty();
        return Stream.concat(own.stream(), behind).limit(limit).toList();
    }
}
