package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One evaluation of the ordering rules, either for all outgoing or for all incoming changes. This class sorts
/// the changes, and then asks [OrderRules] about each change in that order.
///
/// A node does not see every version of a file. If a file is saved twice before it is read on the sending node or
/// written on the receiving node, the first version is skipped, and the second version *substitutes* for the
/// first. A change that was made between the two saves may depend on either version. The *span* of a change
/// reaches from the first skipped version of the file to the version that is replicated. Two rules keep skipping
/// safe:
///
/// - A symlink or a deletion is sorted behind every version that substitutes for a version from before the
///   symlink or deletion. Otherwise a deletion could remove old data before the data that replaces it has
///   arrived.
/// - In an ordered directory, changes with overlapping spans form a *batch*, and no change of a batch proceeds
///   until all of them can. Between two batches, the directory is in a state that really existed on the writing
///   node.
public final class OrderPass<K> {
    /// The maximum number of changes in a [Batch]. If more changes belong together, they proceed one by one.
    /// Otherwise a directory that changes continuously would never make progress.
    public static final int BATCH_MAX = 4096;

    private final List<Turn<K>> turns;
    private final Predecessors earlier = new Predecessors();
    private final long nowNanos;
    private OptionalLong retryAt = OptionalLong.empty();

    /// A change together with its position in the sorted order.
    public static final class Turn<K> {
        private final PendingChange<K> change;
        private Completion position;
        private @Nullable Batch batch;

        private Turn(PendingChange<K> change) {
            this.change = change;
            this.position = change.span().last();
        }

        public PendingChange<K> change() {
            return change;
        }

        /// Returns the batch that the change belongs to, or empty if it belongs to none. All changes of one
        /// batch return the same object.
        public Optional<Batch> batch() {
            return Optional.ofNullable(batch);
        }
    }

    /// Two or more changes in an ordered directory that have to proceed together.
    public static final class Batch {
        private final RelativePath directory;
        private final List<Obstacle> obstacles;

        private Batch(RelativePath directory, List<Obstacle> obstacles) {
            this.directory = directory;
            this.obstacles = obstacles;
        }
    }

    /// @param changes the pending changes; changes with the same position keep their order in this list
    /// @param holdsItsBatch tells whether a change that is held back for the given reason also holds back the
    ///     earlier changes of its [Batch]
    public OrderPass(List<PendingChange<K>> changes, Predicate<HoldReason> holdsItsBatch, long nowNanos) {
        this.nowNanos = nowNanos;
        this.turns = new ArrayList<>(changes.size());
        Map<RelativePath, List<Turn<K>>> byDirectory = new HashMap<>();
        for (PendingChange<K> change : changes) {
            turns.add(new Turn<>(change));
            if (change.ordered().isPresent() && change.kind() != ChangeKind.OPEN_FILE) {
                byDirectory
                        .computeIfAbsent(change.ordered().get(), _ -> new ArrayList<>())
                        .add(turns.getLast());
            }
        }
        moveBehindSubstitutes(turns, turn -> turn.change.ordered().isEmpty());
        List<Turn<K>> links = byDirectory.isEmpty()
                ? List.of()
                : turns.stream()
                        .filter(turn -> turn.change.kind() == ChangeKind.SYMLINK
                                && turn.change.ordered().isEmpty())
                        .toList();
        byDirectory.forEach((directory, members) -> {
            // An edited or renamed file may point to the bytes that a log had before it grew again.
            moveBehind(ofKind(members, ChangeKind.EDIT, ChangeKind.OTHER), ofKind(members, ChangeKind.APPEND));
            // Deletions in an ordered directory also wait for symlinks outside that directory.
            moveBehindSubstitutes(
                    Stream.concat(members.stream(), links.stream()).toList(),
                    turn -> turn.change.ordered().isPresent());
            formBatches(directory, members, holdsItsBatch);
        });
        turns.sort(OrderPass::compare);
    }

    private static int compare(Turn<?> one, Turn<?> other) {
        int order = one.position.compareTo(other.position);
        order = order != 0 ? order : Integer.compare(rank(one), rank(other));
        return order != 0
                ? order
                : one.change.span().last().compareTo(other.change.span().last());
    }

    /// Ranks changes that have the same position. New data comes first, then the symlinks that point to the new
    /// data, and then the deletion of the old data.
    private static int rank(Turn<?> turn) {
        return switch (turn.change.kind()) {
            case DELETION -> 2;
            case SYMLINK -> 1;
            case APPEND -> -1;
            default -> 0;
        };
    }

    /// Moves symlinks and deletions to a later position if a file was saved both before and after them. The first
    /// version of such a file was skipped, so the symlink or deletion has to wait for the later version. Symlinks
    /// are moved first, because a deletion waits for symlinks in the same way.
    private static <K> void moveBehindSubstitutes(List<Turn<K>> all, Predicate<Turn<K>> isMovable) {
        int rankMax = all.stream().mapToInt(OrderPass::rank).max().orElse(0);
        for (int rank = 1; rank <= rankMax; rank++) {
            List<Turn<K>> moved = new ArrayList<>();
            List<Turn<K>> substitutes = new ArrayList<>();
            for (Turn<K> turn : all) {
                if (rank(turn) == rank && isMovable.test(turn) && !turn.position.isListed()) {
                    moved.add(turn);
                } else if (rank(turn) < rank
                        && turn.change.kind() != ChangeKind.SKIPPED
                        && turn.change.kind() != ChangeKind.OPEN_FILE) {
                    substitutes.add(turn);
                }
            }
            if (!moved.isEmpty()) {
                moveBehind(moved, substitutes);
            }
        }
    }

    /// Moves each change in `moved` behind the changes in `substitutes` that it may depend on. These are the
    /// changes whose first, skipped version may be older than the moved change. Both lists are sorted first, so
    /// that one sweep is enough.
    private static <K> void moveBehind(List<Turn<K>> moved, List<Turn<K>> substitutes) {
        moved.sort(Comparator.comparing(turn -> turn.position, Completion.BY_EVENT));
        substitutes.sort(Comparator.comparing(turn -> turn.change.span().first(), Completion.BY_EVENT));
        Completion latest = Completion.EARLIEST;
        int next = 0;
        for (Turn<K> turn : moved) {
            while (next < substitutes.size()
                    && substitutes.get(next).change.span().first().mayPrecede(turn.position)) {
                latest = latest.max(substitutes.get(next++).position);
            }
            turn.position = turn.position.max(latest);
        }
    }

    private static <K> List<Turn<K>> ofKind(List<Turn<K>> turns, ChangeKind... kinds) {
        List<ChangeKind> wanted = List.of(kinds);
        return turns.stream()
                .filter(turn -> wanted.contains(turn.change.kind()) && !turn.position.isListed())
                .collect(Collectors.toCollection(ArrayList::new));
    }

    private static <K> void formBatches(
            RelativePath directory, List<Turn<K>> members, Predicate<HoldReason> holdsItsBatch) {
        members.sort(Comparator.comparing(turn -> turn.change.span().first()));
        for (int from = 0, to = 1; from < members.size(); from = to++) {
            Completion end = members.get(from).position;
            while (to < members.size() && !members.get(to).change.span().first().isWellAfter(end)) {
                end = end.max(members.get(to++).position);
            }
            List<Turn<K>> together = members.subList(from, to);
            if (together.size() > 1 && together.size() <= BATCH_MAX) {
                List<Obstacle> obstacles = together.stream()
                        .flatMap(turn -> turn.change.obstacle().stream()
                                .map(one -> new Obstacle(
                                        one.path(),
                                        one.reason(),
                                        one.isSlow() || turn.change.pace() == PendingChange.Pace.SLOW)))
                        .filter(obstacle -> holdsItsBatch.test(obstacle.reason()))
                        .collect(Collectors.toCollection(ArrayList::new));
                Batch batch = new Batch(directory, obstacles);
                together.forEach(turn -> turn.batch = batch);
            }
        }
    }

    /// Returns the changes in the order in which the caller has to pass them to [#decide].
    public List<Turn<K>> turns() {
        return turns;
    }

    public OrderVerdict decide(Turn<K> turn) {
        Batch batch = turn.batch;
        if (batch != null) {
            batch.obstacles.forEach(obstacle -> earlier.holdOrderedDirectory(batch.directory, obstacle));
            batch.obstacles.clear();
        }
        OrderVerdict verdict = OrderRules.decide(turn.change, earlier, nowNanos);
        if (verdict instanceof OrderVerdict.Hold hold) {
            earlier.add(turn.change, hold.cause(), nowNanos);
            hold.retryAt().ifPresent(this::retryAt);
        }
        return verdict;
    }

    /// Marks a change as still pending although [#decide] let it proceed, for example because writing the file
    /// failed. Later changes then have to wait for this change.
    public OrderVerdict.Hold failed(Turn<K> turn, HoldReason reason) {
        Obstacle cause = new Obstacle(turn.change.path(), reason);
        earlier.add(turn.change, cause, nowNanos);
        return new OrderVerdict.Hold(reason, OptionalLong.empty(), cause);
    }

    private void retryAt(long nanos) {
        retryAt = retryAt.isPresent() && retryAt.getAsLong() - nanos <= 0 ? retryAt : OptionalLong.of(nanos);
    }

    /// Returns the earliest time at which a change that [#decide] has held back should be checked again. Returns
    /// empty if no timer is needed.
    public OptionalLong retryAt() {
        return retryAt;
    }
}
