package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.NameEvents;
import dev.lockstep.replication.scan.NameEvents.Event;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.UnreadWrites;
import dev.lockstep.replication.scan.UnscannedFiles;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/// A snapshot of the inotify events in ordered directories, matched with the files that they refer to.
///
/// Each event is also represented by a placeholder change of the kind `SKIPPED`. Changes that overlap the
/// placeholder in time are committed in one batch. The placeholder also holds back later changes until the
/// event's path has been scanned.
final class OrderedEvents {
    /// The maximum number of inotify events per directory in one snapshot. Further events wait for the next
    /// snapshot.
    private static final int AT_ONCE = 2048;
    /// The limit for each further directory once the snapshot has twice that many events.
    private static final int FEW = 16;

    private final NameEvents names;
    private final UnreadWrites writes;
    private final Scans scans;
    private final Observation observation;
    private final FolderIndex index;
    private final ProposedFiles undecided;
    private final Map<RelativePath, Optional<Inode>> directories = new HashMap<>();
    private final Map<Inode, Seen> files = new LinkedHashMap<>();
    private final List<PendingChange<Inode>> skipped = new ArrayList<>();

    /// The fully processed inotify events, grouped by ordered directory. The path of such an event has been
    /// scanned, and has no pending proposal.
    private final Map<RelativePath, List<Event>> finished = new HashMap<>();

    /// A summary of the events that refer to one file.

    record Seen(RelativePath directory, Completion first, Completion last, long sinceNanos) {
        private Seen then(Seen next) {
            return new Seen(directory, first.min(next.first), last.max(next.last), sinceNanos);
        }
    }

    OrderedEvents(
            CloseOrder order,
            UnscannedFiles unscanned,
            Scans scans,
            Observation observation,
            FolderIndex index,
            ProposedFiles undecided) {
        this.names = order.names();
        this.writes = order.writes();
        this.scans = scans;
        this.observation = observation;
        this.index = index;
        this.undecided = undecided;
        writes.forEachDemanded((path, first) -> names.orderedAbove(path)
                .ifPresent(directory ->
                        skipped.add(skipped(directory, path, first, first).heldBy(HoldReason.UNREAD_WRITES))));
        for (RelativePath directory : names.directories()) {
            int limit = skipped.size() < 2 * AT_ONCE ? AT_ONCE : FEW;
            List<Event> events = names.oldest(directory, limit + 1);
            events.stream().limit(limit).forEach(event -> match(directory, event, unscanned));
            if (events.size() > limit) {
                skipped.add(skipped(directory, events.getLast()).heldBy(HoldReason.UNSCANNED));
            }
        }
    }

    private void match(RelativePath directory, Event event, UnscannedFiles unscanned) {
        RelativePath path = event.path();
        Optional<DiskName> diskName = directory(path.parent()).map(inode -> new DiskName(inode, path.name()));
        Optional<Inode> now = diskName.map(observation::at).map(Item::inode).filter(observation::isDiffering);
        Optional<Inode> before = diskName.map(index::at)
                .map(IndexRecord::inode)
                .filter(inode -> observation.isDiffering(inode) || observation.isLost(inode));
        Seen seen = new Seen(directory, event.first(), event.last(), event.sinceNanos());
        Stream.concat(now.stream(), before.stream()).forEach(inode -> files.merge(inode, seen, Seen::then));
        PendingChange<Inode> change = skipped(directory, event);
        boolean isUnscanned = scans.isPending(path)
                && !writes.isDemanded(path)
                && !scans.changing().isListed(path)
                && (!scans.mayBeOpen(path) || (before.isPresent() && !before.equals(now)));
        // The files that were completed during the life of a skipped version belong to its batch.
        isUnscanned |= event.first().isBefore(event.last())
                && unscanned.mayAnyLatestPrecede(
                        path, event.last(), event.last().sequence() - 1, directory);
        if (!event.isCertain() || isUnscanned) {
            skipped.add(change.heldBy(isUnscanned ? HoldReason.UNSCANNED : HoldReason.UNCONFIRMED));
            return;
        }
        if (diskName.filter(undecided::contains).isPresent()
                && diskName.map(observation::at).isEmpty()) {
            // The file is gone, but its deletion cannot be proposed until the outcome of the file's previous
            // proposal has arrived.
            skipped.add(change.heldBy(HoldReason.UNDECIDED));
            return;
        }
        skipped.add(change);
        boolean isProposed = Stream.concat(now.stream(), before.stream()).anyMatch(undecided::contains);
        if (!isProposed) {
            finished.computeIfAbsent(directory, _ -> new ArrayList<>()).add(event);
        }
    }

    /// Returns placeholders for the versions that may have come and gone without an event. An edit that a listing
    /// has found may point to such a version, for which a later listed file substitutes. The edited file may also
    /// have had such versions itself, at any time. It therefore forms a batch with all listed files.
    static List<PendingChange<Inode>> unobserved(Collection<PendingChange<Inode>> changes) {
        Set<RelativePath> edited = new TreeSet<>();
        Map<RelativePath, Completion> firstFiles = new HashMap<>();
        Map<RelativePath, Completion> lastFiles = new HashMap<>();
        for (PendingChange<Inode> change : changes) {
            Completion position = change.span().last();
            if (change.ordered().isPresent()
                    && position.isListed()
                    && change.kind().isFile()) {
                firstFiles.merge(change.ordered().get(), position, Completion::min);
                lastFiles.merge(change.ordered().get(), position, Completion::max);
                if (change.kind() == ChangeKind.EDIT) {
                    edited.add(change.ordered().get());
                }
            }
        }
        return edited.stream()
                .map(top -> skipped(
                        top,
                        top,
                        Objects.requireNonNull(firstFiles.get(top)),
                        Objects.requireNonNull(lastFiles.get(top))))
                .toList();
    }

    private static PendingChange<Inode> skipped(RelativePath directory, Event event) {
        return skipped(directory, event.path(), event.first(), event.last());
    }

    private static PendingChange<Inode> skipped(
            RelativePath directory, RelativePath path, Completion first, Completion last) {
        return new PendingChange<>(
                LocalChangeFacts.NO_FILE,
                ChangeKind.SKIPPED,
                new PendingChange.Place(path, Optional.of(directory)),
                new PendingChange.Span(Optional.empty(), first, last, 0, 0, false),
                PendingChange.Pace.USUAL,
                Optional.empty());
    }

    /// Returns the inode of the directory at a path. A missing directory is resolved through its index record.
    private Optional<Inode> directory(RelativePath path) {
        Optional<Inode> known = path.isRoot() ? Optional.of(Inode.ROOT) : directories.get(path);
        if (known != null) {
            return known;
        }
        Optional<Inode> found = Optional.of(Inode.ROOT);
        for (Name name : path.names()) {
            Optional<DiskName> diskName = found.map(above -> new DiskName(above, name));
            found = diskName.map(observation::at)
                    .map(Item::inode)
                    .or(() -> diskName.map(index::at).map(IndexRecord::inode));
        }
        directories.put(path, found);
        return found;
    }

    Set<Inode> files() {
        return files.keySet();
    }

    Optional<Seen> of(Inode file) {
        return Optional.ofNullable(files.get(file));
    }

    List<PendingChange<Inode>> skipped() {
        return skipped;
    }

    /// Forgets the processed inotify events that are older than every pending change in the same ordered
    /// directory.
    ///
    /// @param pending the changes that are held back or are being proposed
    void forgetBefore(List<PendingChange<Inode>> pending) {
        Map<RelativePath, Completion> firsts = new HashMap<>();
        pending.forEach(change -> change.ordered()
                .ifPresent(directory -> firsts.merge(directory, change.span().first(), Completion::min)));
        finished.forEach((directory, events) -> {
            Completion first = firsts.getOrDefault(directory, Completion.NEVER);
            names.remove(
                    directory,
                    events.stream()
                            .filter(event -> event.last().isBefore(first))
                            .toList());
        });
    }
}
