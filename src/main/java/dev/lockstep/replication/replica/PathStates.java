package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.UpToDate;
import dev.lockstep.replication.replica.PathState.Stage;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.inbound.PlacementProblems;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Subtree;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Describes the state of a path's pending change, for `lockstep status PATH`. Only the control loop uses this class.
final class PathStates {
    /// The maximum number of pending paths that are examined for one directory.
    private static final int EXAMINED_MAX = 100;

    private final FolderTrees trees;
    private final Scans scans;
    private final SubtreeFiles files;
    private final PlacementProblems problems;
    private final InstantSource clock;

    PathStates(FolderTrees trees, Scans scans, SubtreeFiles files, PlacementProblems problems, InstantSource clock) {
        this.trees = trees;
        this.scans = scans;
        this.files = files;
        this.problems = problems;
        this.clock = clock;
    }

    FolderTrees trees() {
        return trees;
    }

    Scans scans() {
        return scans;
    }

    PathState of(RelativePath path) {
        Optional<Entry> entry = trees.catalog().find(path);
        IndexRecord record = trees.index().at(path);
        long logIndex = entry.map(one -> one.changed().logIndex()).orElse(0L);
        Found found = pending(path)
                .or(() -> entry.filter(one -> one.content().isDirectory()).flatMap(_ -> below(path)))
                .orElse(new Found(entry.isPresent() ? Stage.THERE : Stage.ABSENT, ""));
        return new PathState(
                found.stage(),
                found.cause(),
                logIndex,
                found.openFile(),
                Optional.ofNullable(record)
                        .filter(one -> !one.kind().isContentInFile())
                        .map(one -> Duration.between(
                                Instant.EPOCH.plusNanos(one.attributes().mtimeNanos()), clock.instant())));
    }

    private record Found(Stage stage, String cause, Optional<RelativePath> openFile) {
        private Found(Stage stage, String cause) {
            this(stage, cause, Optional.empty());
        }

        /// Words this state as the cause for another path.
        private Found as(String relation) {
            return new Found(stage, relation + ", which " + cause, openFile);
        }
    }

    boolean isChanging(RelativePath path, long logIndex) {
        List<Entry> along = trees.catalog().read(view -> view.along(path));
        return switch (pending(path).map(Found::stage).orElse(Stage.THERE)) {
            case OPEN, UNCOMMITTED -> trees.disk().guard().haltReason() == null;
            case UNPLACED -> trees.backlog().placedIndex() < trees.catalog().appliedIndex();
            case THERE, ABSENT ->
                scans.isPending(path)
                        || along.size() < path.depth()
                        || along.stream().anyMatch(entry -> entry.changed().logIndex() > logIndex);
            case NOT_REPLICATED, BLOCKED, UNPLACEABLE, UNKNOWN -> false;
        };
    }

    private Optional<Found> pending(RelativePath path) {
        return unsupported(path)
                .or(() -> local(path, trees.index().at(path)))
                .or(() -> remote(path))
                .or(() -> above(path))
                .or(() -> scans.kinds().live().unsent().stream()
                        .filter(one -> one.path().equals(path))
                        .map(one -> new Found(Stage.UNCOMMITTED, one.reason()))
                        .findFirst());
    }

    /// Finds a directory above the path whose rename is committed, but has not been made in this folder.
    private Optional<Found> above(RelativePath path) {
        return Stream.iterate(path, at -> !at.isRoot() && !agreedId(at).equals(recordedId(at)), RelativePath::parent)
                .skip(1)
                .flatMap(at -> remote(at).map(found -> found.as("is in the directory " + at)).stream())
                .findFirst();
    }

    /// Searches the pending changes that are in memory, so the time does not depend on the size of the directory.
    private Optional<Found> below(RelativePath directory) {
        Subtree subtree = new Subtree(directory);
        List<RelativePath> unscanned = scans.some(scans.size());
        List<RelativePath> paths = Stream.of(
                        problems.unplaceable(EXAMINED_MAX).stream().map(Problem::path),
                        scans.unreadable().some(Integer.MAX_VALUE).stream().map(Problem::path),
                        scans.changing().all().stream().map(Problem::path),
                        scans.kinds().live().unsent().stream().map(Problem::path),
                        files.unplaced(subtree, Long.MAX_VALUE).values().stream(),
                        files.changed(subtree).stream().flatMap(file -> files.path(file, subtree).stream()),
                        unscanned.stream()
                                .filter(path -> path.startsWith(directory))
                                .filter(path -> recordedId(path).isPresent()
                                        || !trees.disk().rules().isIgnored(path, false)))
                .flatMap(some -> some)
                .filter(path -> path.startsWith(directory))
                .distinct()
                .limit(EXAMINED_MAX)
                .toList();
        boolean isUnscanned = scans.isFindingMore() || scans.size() > unscanned.size();
        boolean isUnsure = paths.size() == EXAMINED_MAX
                || (isUnscanned && !scans.hasScanned(subtree, scans.lastSequence()))
                || !trees.observation().areAllListed()
                || !trees.backlog().isComplete()
                || !trees.incoming().deferred().isEmpty();
        return paths.stream()
                .flatMap(path -> pending(path).map(found -> found.as("contains " + path)).stream())
                .findFirst()
                .or(() -> Optional.of(
                                new Found(Stage.UNKNOWN, "may contain changes that the node has not processed yet"))
                        .filter(_ -> isUnsure));
    }

    private Optional<EntryId> agreedId(RelativePath path) {
        return trees.catalog().find(path).map(Entry::id);
    }

    private Optional<EntryId> recordedId(RelativePath path) {
        return Optional.ofNullable(trees.index().at(path)).map(IndexRecord::id);
    }

    private Optional<Found> unsupported(RelativePath path) {
        return Stream.of(
                        scans.unsupported().some(Integer.MAX_VALUE),
                        scans.unreadable().some(Integer.MAX_VALUE))
                .flatMap(List::stream)
                .filter(problem -> problem.path().equals(path))
                .map(problem -> new Found(Stage.NOT_REPLICATED, "is not replicated: " + problem.reason()))
                .findFirst();
    }

    // --- changes in this folder ---

    private Optional<Found> local(RelativePath path, @Nullable IndexRecord record) {
        Optional<String> unread = scans.changing().reason(path);
        if (unread.isPresent()) {
            return Optional.of(new Found(Stage.OPEN, unread.get(), Optional.of(path)));
        }
        Item item = observed(path);
        Inode file = item != null ? item.inode() : record == null ? Inode.ROOT : record.inode();
        // The node also scans and compares the files that it has written itself.
        boolean isChanged = record == null || item == null || !item.hasContentOf(record);
        Optional<Found> waiting =
                Optional.of(new Found(Stage.UNCOMMITTED, "is waiting to be read and sent to the cluster"));
        Optional<LocalChange> scanned = trees.outgoing().stateOf(file).filter(_ -> !scans.mayBeOpen(path));
        return switch (scanned.or(() -> scans.stateOf(path)).orElse(null)) {
            case LocalChange.Unscanned one
            when one.mayBeOpen() -> Optional.of(new Found(Stage.OPEN, "is still open for writing", Optional.of(path)));
            case LocalChange.Held(var _, OrderVerdict.Hold hold, var _) -> {
                HoldReason cause = hold.cause().reason();
                boolean isBlocked =
                        cause == HoldReason.NO_SPACE || cause == HoldReason.HALTED || cause == HoldReason.SKIPPED_RULE;
                yield Optional.of(new Found(isBlocked ? Stage.BLOCKED : Stage.UNCOMMITTED, hold.text()));
            }
            case LocalChange _
            when trees.outgoing().contains(file) ->
                Optional.of(new Found(Stage.UNCOMMITTED, "was sent to the cluster and is not committed yet"));
            case LocalChange _ -> waiting.filter(_ -> isChanged);
            // A file in a missing directory has no state of its own.
            case null -> waiting.filter(_ -> trees.observation().isLost(file));
        };
    }

    private @Nullable Item observed(RelativePath path) {
        Item item = null;
        for (Name name : path.names()) {
            item = trees.observation().at(new DiskName(item == null ? Inode.ROOT : item.inode(), name));
            if (item == null) {
                break;
            }
        }
        return item;
    }

    // --- commits ---

    private Optional<Found> remote(RelativePath path) {
        return agreedId(path).or(() -> recordedId(path)).flatMap(this::remote);
    }

    private Optional<Found> remote(EntryId id) {
        Optional<Problem> refusal = problems.refusal(id);
        if (refusal.isPresent()) {
            boolean isOpen = problems.isOpen(id, refusal);
            return Optional.of(new Found(
                    Stage.UNPLACEABLE,
                    "cannot be written: " + refusal.get().reason(),
                    isOpen ? Optional.of(refusal.get().path()) : Optional.empty()));
        }
        Entry entry = trees.catalog().entry(id);
        IndexRecord record = trees.index().main(id);
        if (entry != null && record != null && UpToDate.isRecorded(record, entry, trees.index()::main)) {
            return Optional.empty();
        }
        String cause = switch (trees.incoming().stateOf(id).orElse(null)) {
            case RemoteChange.Held held -> held.hold().text();
            case RemoteChange.Suspended.DOWNLOADING -> HoldReason.FETCHING.text();
            case null, default -> HoldReason.BACKLOG.text();
        };
        return Optional.of(new Found(Stage.UNPLACED, cause));
    }

    /// Returns the first `limit` local changes that are held back, each with the reason.
    List<Problem> held(int limit) {
        return trees.outgoing()
                .held()
                .limit(limit)
                .map(one -> new Problem(one.change().path(), one.hold().text()))
                .toList();
    }
}
