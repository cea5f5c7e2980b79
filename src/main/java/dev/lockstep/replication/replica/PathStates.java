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
import dev.lockstep.replication.scan.ChangingFiles;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.Scans;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Describes the state of a path's pending change, for `lockstep status PATH`. Only the control loop uses this class.
record PathStates(FolderTrees trees, Scans scans, PlacementProblems problems, InstantSource clock) {

    PathState of(RelativePath path) {
        Optional<Entry> entry = trees.catalog().read(view -> view.find(path));
        IndexRecord record = trees.index().at(path);
        long logIndex = entry.map(one -> one.changed().logIndex()).orElse(0L);
        Optional<EntryId> id =
                entry.map(Entry::id).or(() -> Optional.ofNullable(record).map(IndexRecord::id));
        Found found = unsupported(path)
                .or(() -> local(path, record))
                .or(() -> id.flatMap(this::remote))
                .or(() -> Optional.ofNullable(scans.databases().unsent().get(path))
                        .map(nanos -> new Found(
                                Stage.UNCOMMITTED,
                                "is a database whose transactions of the last " + TimeUnit.NANOSECONDS.toSeconds(nanos)
                                        + " s wait for its next image")))
                .orElse(new Found(entry.isPresent() ? Stage.THERE : Stage.ABSENT, ""));
        return new PathState(
                found.stage(),
                found.cause(),
                logIndex,
                found.openFile(),
                Optional.ofNullable(record)
                        .filter(one -> trees.index().databases().contains(one.inode()))
                        .map(one -> Duration.between(
                                Instant.EPOCH.plusNanos(one.attributes().mtimeNanos()), clock.instant())));
    }

    private record Found(Stage stage, String cause, Optional<RelativePath> openFile) {
        private Found(Stage stage, String cause) {
            this(stage, cause, Optional.empty());
        }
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
        if (scans.changing().isListed(path)) {
            return Optional.of(new Found(Stage.OPEN, ChangingFiles.REASON, Optional.of(path)));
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
                boolean isBlocked = cause == HoldReason.NO_SPACE || cause == HoldReason.HALTED;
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

    private Optional<Found> remote(EntryId id) {
        Optional<Problem> refusal = problems.refusal(id);
        if (refusal.isPresent()) {
            boolean isOpen = problems.isOpen(id, refusal);
            return Optional.of(new Found(
                    Stage.UNPLACEABLE,
                    "cannot be written: " + refusal.get().reason(),
                    isOpen ? Optional.of(refusal.get().path()) : Optional.empty()));
        }
        Entry entry = trees.catalog().<@Nullable Entry>read(view -> view.entry(id));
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

    List<Problem> held(int limit) {
        return trees.outgoing()
                .held()
                .limit(limit)
                .map(one -> new Problem(one.change().path(), one.hold().text()))
                .toList();
    }
}
