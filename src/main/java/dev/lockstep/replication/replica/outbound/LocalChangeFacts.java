package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.base.model.naming.LockFiles;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.PendingChange.Pace;
import dev.lockstep.replication.order.PendingChange.Place;
import dev.lockstep.replication.order.PendingChange.Span;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.OutgoingChanges;
import dev.lockstep.replication.replica.core.SlowFiles;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.ClosedFile;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.UnscannedFiles;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.transfer.PeerContents;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Describes the local changes that still have to be proposed, as input for the ordering rules. This class
/// collects only the facts that are known before reconciliation, and makes no decisions. Only the control loop
/// uses it.
public final class LocalChangeFacts {
    /// The value of [PendingChange#subject] for a placeholder change that refers to no file.
    static final Inode NO_FILE = Inode.ASIDE;

    private final FolderIndex index;
    private final Observation observation;
    private final Scans scans;
    private final OutgoingChanges outgoing;
    private final CloseOrder order;
    private final OpenProposals proposals;
    private final LinkTargets targets;
    private final SlowFiles<Inode> longFiles;

    /// The changes that the last call of [#survey] found without an inotify close event.
    private Map<Inode, Noticed> noticed = new HashMap<>();

    /// The sequence number of the latest inotify event at the last time that [#survey] ran on a fully scanned
    /// folder. Every change that was not found then was made after this event.
    private long completeSequence;
    private final RelaxedBatches relaxed = new RelaxedBatches();

    /// A change that was detected without an inotify close event. Its position among the other changes is certain
    /// only after the inotify queue has been drained.
    ///
    /// @param after the sequence number of an event that precedes the change
    /// @param drain identifies the request to drain the inotify queue; 0 if no request is needed
    /// @param position the position of the change; empty until the queue has been drained
    private record Noticed(long sinceNanos, long after, long drain, Optional<Completion> position) {}

    public LocalChangeFacts(
            FolderTrees trees, Scans scans, PeerContents peers, CloseOrder order, OpenProposals proposals) {
        this.index = trees.index();
        this.observation = trees.observation();
        this.scans = scans;
        this.outgoing = trees.outgoing();
        this.order = order;
        this.proposals = proposals;
        this.targets = trees.linkTargets();
        this.longFiles = new SlowFiles<>(peers::sendingSpeed);
    }

    FileKinds kinds() {
        return scans.kinds();
    }

    CloseOrder order() {
        return order;
    }

    RelaxedBatches relaxed() {
        return relaxed;
    }

    /// Collects all pending local changes. The result is valid until the scan compares another path.
    Survey survey(long nowNanos) {
        if (observation.isComplete()) {
            relaxed.endSplits();
        }
        return new Survey(nowNanos);
    }

    /// A snapshot of the pending local changes.
    final class Survey {
        private final long nowNanos;
        private final UnscannedFiles unscanned = order.unscanned();
        private final EarlyNames early = new EarlyNames(index, observation, order, unscanned);
        private final Map<Inode, Noticed> before = noticed;
        private final Map<Inode, ClosedFile> closed = new LinkedHashMap<>();
        private final Map<Inode, Optional<RelativePath>> directories = new HashMap<>();
        private final Map<Inode, Boolean> retaken = new HashMap<>();
        private final Map<Inode, Boolean> renamed = new HashMap<>();
        private final SequencedMap<Inode, PendingChange<Inode>> changes = new LinkedHashMap<>();
        private final Map<Inode, Long> inProgress = new HashMap<>();
        private final Set<Inode> withoutContent = new HashSet<>();
        private final Set<Inode> dueDeletions = new HashSet<>();
        private final OrderedEvents events;
        private final boolean hasLogs;
        private long drain;

        private Survey(long nowNanos) {
            this.nowNanos = nowNanos;
            noticed = new HashMap<>();
            order.waiting(outgoing.parked())
                    .forEach(file -> closed.merge(file.item().inode(), file, ClosedFile::ofBothNames));
            this.hasLogs = closed.values().stream().anyMatch(ClosedFile::isWrittenInParts);
            this.events = new OrderedEvents(order, unscanned, scans, observation, index, proposals.files());
            Stream.of(closed.keySet(), events.files(), outgoing.parked(), outgoing.toCompare())
                    .forEach(files -> files.forEach(file -> add(file, false)));
            longFiles
                    .among(inProgress, nowNanos)
                    .forEach(file -> changes.computeIfPresent(file, (_, change) -> change.with(Pace.SLOW)));
            completeSequence = observation.isComplete() ? scans.lastSequence() : completeSequence;
        }

        /// Returns the pending changes of files. They are followed by placeholders for file versions that
        /// were deleted or renamed before this node could read them.
        List<PendingChange<Inode>> changes() {
            List<PendingChange<Inode>> all = new ArrayList<>(changes.values());
            all.addAll(events.skipped());
            all.addAll(OrderedEvents.unobserved(changes.values()));
            return relaxed.apply(all, closed.values(), unscanned);
        }

        /// Returns whether other changes wait for the deletion of the file, so that it cannot wait for the scan.
        boolean isDeletionDue(Inode file) {
            return dueDeletions.contains(file);
        }

        OrderedEvents events() {
            return events;
        }

        Optional<ClosedFile> closed(Inode file) {
            return Optional.ofNullable(closed.get(file));
        }

        /// Returns whether the file's change, such as a rename, may be proposed before a majority of the voters
        /// has the file's content.
        boolean mayProposeWithoutContent(Inode file) {
            return withoutContent.contains(file);
        }

        /// Adds the file's pending change to this snapshot, if the file has changed.
        ///
        /// @param isPlanned true if the reconciliation plan proposes a change for the file. The file is then
        ///     added even if it seems unchanged
        void add(Inode file, boolean isPlanned) {
            if (changes.containsKey(file)) {
                return;
            }
            ClosedFile known = closed.get(file);
            Item item = known == null ? observation.item(file) : known.item();
            IndexRecord record = known != null && known.isNew() ? null : index.record(file);
            if (item == null && record != null && !proposals.files().contains(file)) {
                addDeletion(record);
            } else if (item != null && (isPlanned || known != null || isChanged(item, record))) {
                RelativePath path = known != null && isAt(item, known.path()) ? known.path() : path(item.diskName());
                if (path != null) {
                    changes.put(file, describe(item, record, path));
                }
                IndexRecord replaced = observation.areNamesDue() ? index.at(item.diskName()) : null;
                if (replaced != null && observation.isLost(replaced.inode())) {
                    add(replaced.inode(), false);
                }
            }
        }

        /// Returns whether the item is still at `path`. This fast check uses only cached directory paths, and
        /// returns false if the path of the item's directory is not cached.
        private boolean isAt(Item item, RelativePath path) {
            Optional<RelativePath> directory =
                    directories.getOrDefault(item.diskName().directory(), Optional.empty());
            return directory.isPresent()
                    && directory.get().equals(path.parent())
                    && item.diskName().name().equals(path.name());
        }

        private boolean isChanged(Item item, @Nullable IndexRecord record) {
            IndexRecord agreed = proposals.files().agreed(item.inode()).orElse(record);
            return observation.isDiffering(item.inode())
                    && (agreed == null
                            || !agreed.diskName().equals(item.diskName())
                            || !item.hasContentOf(agreed)
                            || (events.of(item.inode()).isPresent()
                                    && !agreed.attributes().equals(item.attributes())));
        }

        // --- files, symlinks and directories ---

        private PendingChange<Inode> describe(Item item, @Nullable IndexRecord record, RelativePath path) {
            Optional<OrderedEvents.Seen> seen = events.of(item.inode());
            // New files wait for the ignore rules, so the rules file must not wait for any other file.
            boolean isRules = path.equals(FolderRules.PATH);
            Optional<RelativePath> ordered =
                    isRules ? Optional.empty() : order.names().orderedAbove(path);
            ordered = ordered.isPresent() || isRules ? ordered : seen.map(OrderedEvents.Seen::directory);
            ChangeKind kind = isRules ? ChangeKind.OTHER : kind(item, record, path, ordered.isPresent());
            IndexRecord replaced = kind == ChangeKind.SYMLINK && record == null ? index.at(item.diskName()) : record;
            Place place = new Place(
                    path,
                    ordered,
                    targets.of(path, item.content()),
                    replaced == null ? Optional.empty() : targets.of(path, replaced.content()));
            ClosedFile file = closed.get(item.inode());
            Timing timing = file != null
                    ? new Timing(
                            seen.isPresent() && kind != ChangeKind.APPEND
                                    ? seen.get().first().min(file.first())
                                    : file.first(),
                            file.closing(),
                            file.sinceNanos(),
                            file.savedNanos(),
                            file.horizon())
                    : seen.map(Timing::of).orElseGet(() -> withoutEvent(item, kind, place));
            Pace pace = file == null ? Pace.USUAL : unscanned.paceOf(file);
            PendingChange<Inode> change =
                    new PendingChange<>(item.inode(), kind, place, span(timing, kind, pace), pace, Optional.empty());
            Optional<HoldReason> reason = ofContent(change, item, record);
            reason = reason.isPresent() ? reason : ofPosition(change, timing);
            if (reason.isEmpty()
                    && (record == null
                            ? !OrderRules.isOverdue(change, nowNanos)
                                    && renamed.computeIfAbsent(
                                            item.diskName().directory(), _ -> early.isBelowUnproposedRename(item))
                            : early.isRenameIncomplete(item, record, ordered.isPresent()))) {
                reason = Optional.of(HoldReason.UNSCANNED);
            }
            return reason.isPresent() ? change.heldBy(reason.get()) : change;
        }

        private ChangeKind kind(Item item, @Nullable IndexRecord record, RelativePath path, boolean isOrdered) {
            if (item.content().isDirectory()) {
                return record == null ? ChangeKind.NEW_DIRECTORY : ChangeKind.OTHER;
            }
            if (item.content() instanceof Content.Symlink) {
                return LockFiles.isOne(path.name(), item.content()) ? ChangeKind.OTHER : ChangeKind.SYMLINK;
            }
            ClosedFile file = closed.get(item.inode());
            boolean isRenamed = record != null && !record.diskName().equals(item.diskName());
            if (!scans.kinds().of(item.kind()).isOrdered() && !(isRenamed && isOrdered)) {
                // Earlier files may be waiting for the content that the rename carries.
                return isRenamed ? ChangeKind.OTHER : ChangeKind.OPEN_FILE;
            }
            if (file != null
                    && file.isWrittenInParts()
                    && !isRenamed
                    && (item.isOpen()
                            || !item.isRead()
                            || (record == null ? index.at(item.diskName()) == null : item.hasGrownFrom(record)))) {
                return ChangeKind.APPEND;
            }
            if (file == null && !isRenamed && (item.isOpen() || scans.mayBeOpen(path))) {
                return ChangeKind.OPEN_FILE;
            }
            if (record != null && (isRenamed ? !isOrdered && isRotated(item, record) : item.hasContentOf(record))) {
                return ChangeKind.OTHER;
            }
            boolean isNew = (file != null && file.isNew())
                    || ((record == null || isRenamed) && index.at(item.diskName()) == null);
            // A file that was renamed into place may point to the logs of its ordered directory.
            boolean isPointer = isOrdered && hasLogs && (isRenamed || (file != null && file.isNamed()));
            return isNew && !isPointer ? ChangeKind.NEW_FILE : ChangeKind.EDIT;
        }

        /// Returns the reason why a change has to wait for an earlier proposal, or for the file to be read or
        /// copied. Returns empty if there is no such reason.
        ///
        /// A file that was edited and then renamed is normally proposed with both its new name and its new
        /// content. There are two exceptions. The rename of a rotated log file does not wait for the content
        /// here. The rename of a file that stays open waits for at most a minute.
        private Optional<HoldReason> ofContent(PendingChange<Inode> change, Item item, @Nullable IndexRecord record) {
            if (proposals.isAnyEarlier()) {
                return Optional.of(HoldReason.EARLIER_RUN);
            }
            if (proposals.files().contains(item.inode())
                    || (record == null
                            && proposals.files().contains(item.diskName().directory()))) {
                return Optional.of(HoldReason.UNDECIDED);
            }
            boolean isRenamed = record != null && !record.diskName().equals(item.diskName());
            if ((change.kind() == ChangeKind.OTHER
                            && scans.kinds().of(item.kind()).isOrdered())
                    || (record != null && isRenamed && (item.hasContentOf(record) || isEndless(change, item)))) {
                withoutContent.add(item.inode());
            }
            if (!(item.content() instanceof Content.File content) || withoutContent.contains(item.inode())) {
                return Optional.empty();
            }
            Optional<HoldReason> reason =
                    item.isRead() ? proposals.copies().obstacle(content) : Optional.of(HoldReason.UNREAD);
            if (reason.isPresent() && change.kind() != ChangeKind.OPEN_FILE) {
                inProgress.put(item.inode(), item.stamp().sizeBytes());
            }
            return reason;
        }

        private boolean isEndless(PendingChange<Inode> change, Item item) {
            return nowNanos - change.span().sinceNanos() > OrderRules.SLOW_NANOS_MAX
                    && (item.isOpen()
                            || scans.mayBeOpen(change.path())
                            || scans.changing().isListed(change.path()));
        }

        // --- deletions ---

        /// Adds the deletion of a missing file. Outside ordered directories, the deletion is omitted until the
        /// scan is complete. No other change waits for it, unless that change needs its name.
        private void addDeletion(IndexRecord record) {
            Optional<OrderedEvents.Seen> seen = events.of(record.inode());
            RelativePath path = path(record.diskName());
            Optional<RelativePath> ordered = seen.map(OrderedEvents.Seen::directory)
                    .or(() -> path == null ? Optional.empty() : order.names().orderedAbove(path));
            boolean isDue = observation.areNamesDue() && early.isDeletionDue(record, ordered.isPresent());
            if (path == null || (ordered.isEmpty() && !observation.isComplete() && !isDue)) {
                return;
            }
            if (isDue) {
                dueDeletions.add(record.inode());
            }
            ChangeKind kind = isRetaken(record) || LockFiles.isLock(path.name(), record.content())
                    ? ChangeKind.OTHER
                    : ChangeKind.DELETION;
            Timing timing = seen.map(
                            one -> Timing.of(one).noEarlierThan(order.names().lastNamed(path)))
                    .orElseGet(() -> notice(
                            record.inode(),
                            kind == ChangeKind.DELETION || ordered.isPresent(),
                            () -> order.names().deletion(path)));
            PendingChange<Inode> change = new PendingChange<>(
                    record.inode(),
                    kind,
                    new Place(path, ordered),
                    span(timing, kind, Pace.USUAL),
                    Pace.USUAL,
                    Optional.empty());
            Optional<HoldReason> reason =
                    proposals.isAnyEarlier() ? Optional.of(HoldReason.EARLIER_RUN) : ofPosition(change, timing);
            boolean isUnread =
                    ordered.isPresent() && scans.isPending(path) && observation.at(record.diskName()) == null;
            if (reason.isEmpty() && (early.hurrySuccessor(path) || isUnread)) {
                reason = Optional.of(HoldReason.UNSCANNED);
            }
            changes.put(record.inode(), reason.map(change::heldBy).orElse(change));
        }

        /// Returns whether another file has taken over the name of the missing file, or the name of a missing
        /// directory above it.
        private boolean isRetaken(IndexRecord gone) {
            Inode directory = gone.diskName().directory();
            Boolean isAbove = retaken.get(directory);
            if (isAbove == null) {
                retaken.put(directory, false);
                IndexRecord above = observation.isLost(directory) ? index.record(directory) : null;
                isAbove = above != null && isRetaken(above);
                retaken.put(directory, isAbove);
            }
            return isAbove || observation.at(gone.diskName()) != null;
        }

        // --- positions ---

        private Timing withoutEvent(Item item, ChangeKind kind, Place place) {
            boolean isInOrder = kind == ChangeKind.NEW_FILE
                    || kind == ChangeKind.EDIT
                    || kind == ChangeKind.SYMLINK
                    || (place.ordered().isPresent() && kind != ChangeKind.OPEN_FILE);
            long timeNanos = kind == ChangeKind.NEW_DIRECTORY
                    ? item.stamp().birthNanos()
                    : item.stamp().ctimeNanos();
            return notice(
                    item.inode(),
                    isInOrder,
                    () -> Completion.listed(
                            timeNanos, place.path().depth(), item.stamp().inode()));
        }

        /// Returns where a change belongs in the order of local changes, if the change had no inotify close
        /// event. This position is remembered for the next [Survey].
        ///
        /// @param isInOrder false if the change never waits for other changes. Such a change gets the earliest
        ///     possible position
        private Timing notice(Inode file, boolean isInOrder, Supplier<Completion> position) {
            Noticed one = before.getOrDefault(file, new Noticed(nowNanos, completeSequence, 0, Optional.empty()));
            if (isInOrder && one.drain() == 0) {
                drain = drain == 0 ? order.drainSoon() : drain;
                one = new Noticed(one.sinceNanos(), one.after(), drain, one.position());
            }
            if (isInOrder && one.position().isEmpty() && order.isDrained(one.drain())) {
                one = new Noticed(one.sinceNanos(), one.after(), one.drain(), Optional.of(position.get()));
            }
            noticed.put(file, one);
            Completion at =
                    isInOrder ? one.position().orElseGet(position) : Completion.ofEvent(Long.MIN_VALUE, one.after());
            boolean isCertain = !isInOrder || one.position().isPresent();
            return new Timing(
                    at,
                    at,
                    one.sinceNanos(),
                    one.sinceNanos(),
                    isCertain
                            ? OptionalLong.of(at.isListed() ? scans.lastSequence() : at.sequence())
                            : OptionalLong.empty());
        }

        private Span span(Timing timing, ChangeKind kind, Pace pace) {
            boolean isAfterUnlisted = (kind == ChangeKind.NEW_FILE || kind == ChangeKind.EDIT)
                    && nowNanos - timing.savedNanos() < OrderRules.OVERTAKE_AFTER_NANOS
                    && (timing.horizon().isEmpty()
                            || (pace == Pace.BESIDE_BULK_COPY
                                    ? unscanned.isAnyBesideBulkCopyBefore(
                                            timing.last(), timing.horizon().getAsLong())
                                    : unscanned.isAnyBefore(
                                            timing.last(), timing.horizon().getAsLong(), RelativePath.ROOT)));
            return new Span(
                    Optional.empty(),
                    timing.first(),
                    timing.last(),
                    timing.sinceNanos(),
                    timing.savedNanos(),
                    isAfterUnlisted);
        }

        /// Returns a reason to hold back the change if earlier changes may still be undetected, and this change
        /// must not overtake them.
        private Optional<HoldReason> ofPosition(PendingChange<Inode> change, Timing timing) {
            if (change.kind() == ChangeKind.OPEN_FILE
                    || (change.kind() == ChangeKind.OTHER && change.ordered().isEmpty())) {
                return Optional.empty();
            }
            boolean isStrict = change.ordered().isPresent()
                    || change.kind() == ChangeKind.SYMLINK
                    || change.kind() == ChangeKind.DELETION;
            if (timing.horizon().isEmpty() && (isStrict || !OrderRules.isOverdue(change, nowNanos))) {
                return Optional.of(HoldReason.UNCONFIRMED);
            }
            long horizon = timing.horizon().orElse(Long.MAX_VALUE);
            Predicate<RelativePath> mayPrecede = top -> relaxed.isSplit(change)
                    ? unscanned.mayAnyLatestPrecede(change.path(), timing.last(), horizon, top)
                    : unscanned.mayAnyPrecede(change.path(), timing.last(), horizon, top);
            boolean isBehind = change.ordered().filter(mayPrecede).isPresent()
                    || (change.kind() == ChangeKind.SYMLINK
                            && change.place().target().filter(mayPrecede).isPresent())
                    || (change.kind() == ChangeKind.NEW_FILE
                            && (change.span().isAfterUnlisted()
                                    || change.pace() == Pace.BESIDE_BULK_COPY
                                    || OrderRules.isOverdue(change, nowNanos))
                            && unscanned.isAnyBefore(
                                    timing.last(), horizon, change.path().parent()));
            return isBehind ? Optional.of(HoldReason.UNSCANNED) : Optional.empty();
        }

        /// Returns the path of a name in a directory. A missing directory is resolved through its index record.
        ///
        /// @return null if an ancestor is unknown, or if the directories seem to form a cycle
        private @Nullable RelativePath path(DiskName diskName) {
            Deque<Item> unknown = new ArrayDeque<>(0);
            Inode at = diskName.directory();
            while (!at.equals(Inode.ROOT) && directories.putIfAbsent(at, Optional.empty()) == null) {
                Item item = observation.item(at);
                IndexRecord record = item == null ? index.record(at) : null;
                Item directory = record == null ? item : Item.of(record);
                if (directory == null) {
                    return null;
                }
                unknown.push(directory);
                at = directory.diskName().directory();
            }
            Optional<RelativePath> path = at.equals(Inode.ROOT)
                    ? Optional.of(RelativePath.ROOT)
                    : directories.getOrDefault(at, Optional.empty());
            for (Item directory : unknown) {
                path = path.map(above -> above.child(directory.diskName().name()));
                directories.put(directory.inode(), path);
            }
            return path.map(above -> above.child(diskName.name())).orElse(null);
        }
    }

    /// Returns whether a file looks like a rotated log file. Such a file was renamed, for example from `app.log`
    /// to `app.log.1`, and its content is unchanged or has only been appended to.
    static boolean isRotated(Item item, IndexRecord record) {
        return Rotation.is(record.diskName().name(), item.diskName().name())
                && (item.hasContentOf(record)
                        || (item.isRead()
                                ? item.hasGrownFrom(record)
                                : item.stamp().isLongerThan(record.stamp())));
    }

    /// The position of a change in the order of local changes.
    ///
    /// @param savedNanos see [Span#savedNanos]
    /// @param horizon see [ClosedFile#horizon]
    private record Timing(Completion first, Completion last, long sinceNanos, long savedNanos, OptionalLong horizon) {
        /// Computes the position of a change from the file's inotify events. The [#horizon], which limits the
        /// scans that the change waits for, ends just before the last event. That event also triggers the
        /// scan of a new directory's files, and the directory must not wait for its own files.
        private static Timing of(OrderedEvents.Seen seen) {
            return new Timing(
                    seen.first(),
                    seen.last(),
                    seen.sinceNanos(),
                    seen.sinceNanos(),
                    OptionalLong.of(seen.last().sequence() - 1));
        }

        private Timing noEarlierThan(Completion position) {
            return new Timing(first, last.max(position), sinceNanos, savedNanos, horizon);
        }
    }
}
