package dev.lockstep.replication.order;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.HoldReason.Effect;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.PendingChange.Pace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The changes that one [OrderPass] has held back so far, indexed for the queries of [OrderRules].
///
/// A waiting change delays later changes in the same way as the change that it waits for. For example, a file
/// that waits for a slow file is treated as slow too. A file that waits for an unwritable file delays only
/// symlinks and the changes in its own ordered directory.
public final class Predecessors {
    private final Map<RelativePath, Obstacle> orderedDirectories = new HashMap<>();
    private final Map<Optional<NodeId>, OfOrigin> origins = new HashMap<>();

    /// The held-back changes that have not been added to the maps `at` and `atOrBelow` yet. Those maps are needed
    /// only to order symlinks. Symlinks are rare, so the maps are filled on demand.
    private final Deque<Held> unindexed = new ArrayDeque<>();

    private final Map<RelativePath, Held> at = new HashMap<>();
    private final Map<RelativePath, Held> atOrBelow = new HashMap<>();

    private record Held(PendingChange<?> change, Obstacle cause) {
        /// Returns whichever of the two changes may have been completed first.
        private static Held earlier(@Nullable Held known, Held next) {
            return known == null || Completion.BY_EVENT.compare(next.first(), known.first()) < 0 ? next : known;
        }

        private Completion first() {
            return change.span().first();
        }

        private boolean mayPrecede(PendingChange<?> later) {
            return first().mayPrecede(later.span().last());
        }
    }

    /// The held-back changes that were made on one server.
    private static final class OfOrigin {
        private final DirectoriesAbove<Obstacle> files = new DirectoriesAbove<>();
        private final Map<RelativePath, Obstacle> filesIn = new HashMap<>();
        private final Map<RelativePath, Obstacle> slowFiles = new HashMap<>();
        private @Nullable Obstacle besideBulkCopy;

        /// The earliest held-back change in each top-level directory. Changes at the top level use the root as
        /// their key.
        private final Map<RelativePath, Held> byTop = new HashMap<>();

        private final Map<RelativePath, Held> slowByTop = new HashMap<>();

        /// The symlink updates that are blocked, keyed by the symlink's old target. Such an update may never
        /// succeed, or may succeed only after deletions have freed disk space. It therefore does not delay
        /// all deletions, but only those below the old target, which programs are still using.
        private final Map<RelativePath, Held> blockedLinks = new HashMap<>();
    }

    /// Adds a change that is held back, or that could not be written to the folder.
    public void add(PendingChange<?> change, Obstacle rootCause, long nowNanos) {
        if (change.kind() == ChangeKind.OPEN_FILE || rootCause.reason() == HoldReason.STUCK) {
            return;
        }
        Obstacle cause =
                change.pace() == Pace.SLOW ? new Obstacle(rootCause.path(), rootCause.reason(), true) : rootCause;
        Held held = new Held(change, cause);
        if (cause.reason().holdsOthers()) {
            change.ordered().ifPresent(directory -> holdOrderedDirectory(directory, cause));
        }
        if (change.kind() == ChangeKind.SKIPPED || change.kind() == ChangeKind.DELETION) {
            return;
        }
        unindexed.add(held);
        OfOrigin origin = origins.computeIfAbsent(change.span().origin(), _ -> new OfOrigin());
        if (change.kind() == ChangeKind.SYMLINK) {
            addSymlink(origin, held);
        } else if (cause.reason().isTemporary()) {
            (cause.isSlow() ? origin.slowByTop : origin.byTop)
                    .merge(top(change.path().parent()), held, Held::earlier);
            addFile(origin, held, nowNanos);
        }
    }

    /// Holds back all later changes in the ordered directory. The first reported cause is kept, unless it is
    /// [HoldReason#NOT_PLANNED], which any other cause replaces.
    void holdOrderedDirectory(RelativePath directory, Obstacle cause) {
        orderedDirectories.merge(
                directory,
                cause,
                (known, next) ->
                        known.reason() == HoldReason.NOT_PLANNED && next.reason() != known.reason() ? next : known);
    }

    private static void addSymlink(OfOrigin origin, Held link) {
        PendingChange<?> change = link.change();
        boolean isBlocked = link.cause().reason() == HoldReason.NO_SPACE
                || (link.cause().reason().effect() == Effect.BLOCKS
                        && link.cause().path().equals(change.path()));
        if (isBlocked) {
            change.place().oldTarget().ifPresent(target -> origin.blockedLinks.merge(target, link, Held::earlier));
        } else {
            origin.byTop.merge(top(change.path().parent()), link, Held::earlier);
        }
    }

    private static void addFile(OfOrigin origin, Held held, long nowNanos) {
        PendingChange<?> change = held.change();
        if (change.kind().isFile() && held.cause().isSlow()) {
            origin.slowFiles.putIfAbsent(change.path().parent(), held.cause());
        } else if (change.kind().isFile()) {
            origin.files.add(change.path().parent(), held.cause());
            origin.filesIn.putIfAbsent(change.path().parent(), held.cause());
            if (change.pace() == Pace.BESIDE_BULK_COPY && !OrderRules.isOverdue(change, nowNanos)) {
                origin.besideBulkCopy = held.cause();
            }
        }
    }

    private static RelativePath top(RelativePath path) {
        RelativePath top = path;
        while (top.depth() > 1) {
            top = top.parent();
        }
        return top;
    }

    // --- queries ---

    boolean isEmpty() {
        return origins.isEmpty() && orderedDirectories.isEmpty();
    }

    Optional<Obstacle> inOrderedDirectory(RelativePath directory) {
        return Optional.ofNullable(orderedDirectories.get(directory));
    }

    /// Returns why an earlier file is held back, or empty if no earlier file is held back. Slow files are
    /// ignored. If `file` was saved while a bulk copy was running in other directories, the files of that bulk
    /// copy are ignored too.
    Optional<Obstacle> anyFile(PendingChange<?> file) {
        return find(
                file,
                origin -> file.pace() == Pace.BESIDE_BULK_COPY
                        ? Optional.ofNullable(
                                origin.filesIn.getOrDefault(file.path().parent(), origin.besideBulkCopy))
                        : origin.files.get(RelativePath.ROOT));
    }

    /// Returns why an earlier file in or below the directory of `file` is held back, or empty if there is no such
    /// file. Slow files are ignored.
    Optional<Obstacle> fileAtOrBelowDirectory(PendingChange<?> file) {
        return find(file, origin -> origin.files.get(file.path().parent()));
    }

    Optional<Obstacle> slowFileInDirectory(PendingChange<?> file) {
        return find(
                file,
                origin -> Optional.ofNullable(origin.slowFiles.get(file.path().parent())));
    }

    /// Finds a held-back change that the deletion has to wait for, and returns the root cause of the delay. Slow
    /// files are ignored, but symlinks that wait for slow files are not.
    Optional<Obstacle> changeBefore(PendingChange<?> deletion) {
        return find(
                deletion,
                origin ->
                        inTop(origin.byTop, deletion).or(() -> above(origin.blockedLinks, deletion.path(), deletion)));
    }

    Optional<Obstacle> slowFileBefore(PendingChange<?> deletion) {
        return find(deletion, origin -> inTop(origin.slowByTop, deletion));
    }

    private static Optional<Obstacle> inTop(Map<RelativePath, Held> byTop, PendingChange<?> deletion) {
        return byTop.isEmpty()
                ? Optional.empty()
                : ifBefore(byTop.get(RelativePath.ROOT), deletion)
                        .or(() -> ifBefore(byTop.get(top(deletion.path())), deletion));
    }

    /// Finds an earlier held-back change that affects the symlink's target, and returns the root cause of the
    /// delay. The change may be at the target, below the target, or on the path to the target.
    Optional<Obstacle> atTarget(PendingChange<?> link) {
        return link.place().target().flatMap(target -> {
            while (!unindexed.isEmpty()) {
                index(unindexed.removeFirst());
            }
            return ifBefore(atOrBelow.get(target), link).or(() -> above(at, target, link));
        });
    }

    private void index(Held held) {
        RelativePath path = held.change().path();
        at.merge(path, held, Held::earlier);
        while (atOrBelow.merge(path, held, Held::earlier).equals(held) && !path.isRoot()) {
            path = path.parent();
        }
    }

    private static Optional<Obstacle> above(Map<RelativePath, Held> byPath, RelativePath path, PendingChange<?> later) {
        for (RelativePath one = path; !byPath.isEmpty() && !one.isRoot(); one = one.parent()) {
            Optional<Obstacle> cause = ifBefore(byPath.get(one), later);
            if (cause.isPresent()) {
                return cause;
            }
        }
        return Optional.empty();
    }

    private static Optional<Obstacle> ifBefore(@Nullable Held held, PendingChange<?> later) {
        return held != null && held.mayPrecede(later) ? Optional.of(held.cause()) : Optional.empty();
    }

    /// Runs a query against the held-back changes from the same server as `later`, because changes from different
    /// servers are not ordered. A change from an unknown server is ordered relative to the changes of all
    /// servers.
    private Optional<Obstacle> find(PendingChange<?> later, Function<OfOrigin, Optional<Obstacle>> question) {
        Optional<NodeId> own = later.span().origin();
        for (Map.Entry<Optional<NodeId>, OfOrigin> origin : origins.entrySet()) {
            boolean mayBeSame = origin.getKey().isEmpty()
                    || own.isEmpty()
                    || origin.getKey().equals(own);
            Optional<Obstacle> cause = mayBeSame ? question.apply(origin.getValue()) : Optional.empty();
            if (cause.isPresent()) {
                return cause;
            }
        }
        return Optional.empty();
    }
}
