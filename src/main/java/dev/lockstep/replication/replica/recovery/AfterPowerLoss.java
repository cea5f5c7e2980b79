package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.MountedDisks;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.materialize.Locations;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.UndoneLineCodec;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Repairs the folder after a power loss. A file that was changed since the last sync point and differs from the
/// catalog is recorded as an old revision, so that the plan replaces it. Content that no revision has is kept as
/// an undone version in the history of its path. The [WaitingChanges] are programs' work, and stay. Owned by the
/// control loop.
public final class AfterPowerLoss {
    private static final Logger log = LoggerFactory.getLogger(AfterPowerLoss.class);

    /// Revisions of a file that are compared with its content.
    private static final int REVISIONS_MAX = 64;

    private static final int FETCH_SECONDS_MAX = 30;

    private final PowerLoss loss;
    private final NodeId self;
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final FolderRoot folder;
    private final Locations locations;
    private final ContentStore contents;
    private final PeerContents peers;
    private final LostDirectories directories;
    private final WaitingChanges waiting;
    private final UndoneFiles undone;
    private final Set<Inode> read = new HashSet<>();
    /// The results of reading in the background.
    private final Map<Item, Diagnosis> diagnoses = new HashMap<>();

    private final Set<Item> settled = new HashSet<>();
    private boolean isReading;
    private @Nullable RecentRevisions recent;

    /// A file that the loss may have damaged.
    ///
    /// @param base its record, or that of the missing file whose name it has
    private record Doubtful(
            Item item, RelativePath path, @Nullable IndexRecord base) {}

    /// @param revision that the file holds, whole or torn
    /// @param isNamedByProgram whether a program gave the file its name, and that waits for its commit
    private record Diagnosis(
            @Nullable IndexRecord base, Optional<HistoryRecord> revision, Fate fate, boolean isNamedByProgram) {}

    /// The fate of the bytes in a file.
    private enum Fate {
        /// They are a program's work.
        EDIT,
        /// They are a revision, or nothing, or a copy of them has been kept.
        REPLACED,
        /// No copy of them could be kept.
        CONFLICT_COPY
    }

    public AfterPowerLoss(
            PowerLoss loss, FolderTrees trees, FolderStores stores, ClusterLink cluster, WaitingChanges waiting) {
        this.waiting = waiting;
        this.undone = stores.undone();
        this.loss = loss;
        this.self = cluster.node();
        this.catalog = trees.catalog();
        this.index = trees.index();
        this.observation = trees.observation();
        this.folder = stores.root();
        this.locations = trees.locations();
        this.contents = stores.contents();
        this.peers = cluster.peers();
        this.directories = new LostDirectories(catalog, index, observation, loss.syncedIndex());
    }

    /// Finds the revisions of damaged files in the background: comparing a large file with many takes minutes.
    ///
    /// @return whether [#settle] has to wait for them
    boolean readInBackground(DirtySet dirty, Background background) {
        List<Doubtful> unread = new ArrayList<>();
        for (Inode inode : isReading ? Set.<Inode>of() : dirty.files()) {
            Item item = observation.item(inode);
            RelativePath path = item == null || !isDoubtful(item) ? null : locations.path(item.diskName());
            // Once for each file: a program may be writing to it all the time.
            if (item != null && path != null && read.add(inode)) {
                unread.add(new Doubtful(item, path, base(item)));
            }
        }
        if (!unread.isEmpty()) {
            isReading = true;
            background.run(
                    () -> {
                        Map<Item, Diagnosis> found = new HashMap<>();
                        unread.forEach(one -> found.put(one.item(), examine(one)));
                        return found;
                    },
                    found -> {
                        diagnoses.putAll(found);
                        isReading = false;
                    });
        }
        return isReading;
    }

    private @Nullable IndexRecord base(Item item) {
        IndexRecord own = index.record(item.inode());
        IndexRecord before = own == null ? index.at(item.diskName()) : null;
        return before != null
                        && observation.isLost(before.inode())
                        && !before.content().isDirectory()
                        && !item.content().isDirectory()
                ? before
                : own;
    }

    /// On a worker.
    private Diagnosis examine(Doubtful file) {
        Item item = file.item();
        IndexRecord base = file.base();
        Optional<HistoryRecord> revision = provenRevision(item, file.path());
        boolean isNamed = waiting.hasName(item) && (base == null || !isMovedAway(base, file));
        if (base != null && isEdit(item, base, revision)) {
            return new Diagnosis(base, revision, Fate.EDIT, isNamed);
        }
        boolean isUnknown = base != null && revision.isEmpty() && isWorthKeeping(item, base, file.path());
        return new Diagnosis(base, revision, isUnknown && !keep(file) ? Fate.CONFLICT_COPY : Fate.REPLACED, isNamed);
    }

    /// The note of a name is outdated if a later commit has moved the entry away from there: the loss has undone this
    /// node's own rename.
    private boolean isMovedAway(IndexRecord base, Doubtful file) {
        return !base.diskName().equals(file.item().diskName())
                && base.id().equals(recent().byOldPath().get(file.path()));
    }

    /// A note is outdated if the file holds a later revision, or the remains of one that this node has proposed: the
    /// loss has taken the record of that commit.
    private boolean isEdit(Item item, IndexRecord base, Optional<HistoryRecord> revision) {
        boolean isCommitted = revision.filter(one -> one.revision().logIndex() > loss.syncedIndex())
                .filter(one -> one.by().node().equals(self)
                        || one.state().orElseThrow().content().equals(item.content()))
                .isPresent();
        return waiting.hasContent(item)
                ? !isCommitted
                : revision.isEmpty() && item.stamp().sizeBytes() > 0 && waiting.hasRewritten(item, base);
    }

    void settle(DirtySet dirty) {
        // Files in a lost directory are lost with it.
        Deque<Inode> files = new ArrayDeque<>(dirty.files());
        while (!files.isEmpty()) {
            Inode inode = files.removeFirst();
            Item item = observation.item(inode);
            IndexRecord record = index.record(inode);
            if (record != null) {
                dirty.entries().add(record.id());
            }
            if (item == null && record != null) {
                if (!isDeleted(record)) {
                    index.below(inode).forEach(below -> files.addLast(below.inode()));
                    forgetIfLost(record);
                }
            } else if (item != null && record == null && item.content().isDirectory()) {
                directories.record(item, one -> isDoubtful(one) && !waiting.hasName(one));
            } else if (item != null && isDoubtful(item)) {
                settle(item, record);
            }
        }
    }

    /// The history gets the last revision of a small file that is appended to as a copy, which is not durable at once.
    /// Copies lost ones again from the revisions that begin with them.
    void restoreBeginnings() {
        Map<EntryId, Content> next = new HashMap<>();
        for (HistoryRecord line : catalog.walk(
                        view -> view.supersededSince(loss.syncedIndex(), RecentRevisions.COUNT_MAX))
                .reversed()) {
            if (line.state().isPresent() && line.state().get().content() instanceof Content.File old) {
                Entry live = catalog.read(view -> view.entry(line.entry()));
                Content later = next.put(line.entry(), old);
                if ((later == null && live != null ? live.content() : later) instanceof Content.File longer
                        && old.sizeBytes() <= Staging.PROMPT_BYTES_MAX) {
                    restoreBeginning(old, longer);
                }
            }
        }
    }

    private void restoreBeginning(Content.File old, Content.File longer) {
        try (OpenContent open = contents.open(longer.digest(), ContentCheck.NONE)) {
            if (open != null && open.beginsWith(old)) {
                contents.keepHistory(old.digest(), open.first(old.sizeBytes()));
            }
        } catch (IOException failed) {
            log.atWarn()
                    .addKeyValue("cause", failed.toString())
                    .log("an old revision was not copied to the history again");
        }
    }

    private boolean isDoubtful(Item item) {
        return item.isRead()
                && observation.isDiffering(item.inode())
                && (isTouched(item.stamp()) || isOfThisNode(item));
    }

    /// Whether this node has written the file lately, also if the clock was set meanwhile: no program has changed it
    /// since it was recorded, or it has the time of a revision that was current after the last sync point.
    private boolean isOfThisNode(Item item) {
        IndexRecord record = index.record(item.inode());
        if (record != null
                && record.stamp().ctimeNanos() == item.stamp().ctimeNanos()
                && !record.content().equals(item.content())) {
            return true;
        }
        RelativePath path = item.stamp().ctimeNanos() < loss.sinceNanos() ? locations.path(item.diskName()) : null;
        if (path == null || item.content().isDirectory()) {
            // The loss may have undone its removal, or its move: see [LostDirectories].
            return path != null && (record == null || isChangedSince(record));
        }
        return revisions(record == null ? EntryId.ROOT : record.id(), path, item.stamp()).stream()
                .filter(one -> one.superseded()
                                .map(HistoryRecord.Superseded::by)
                                .orElse(one.revision())
                                .logIndex()
                        > loss.syncedIndex())
                .flatMap(one -> one.state().stream())
                .anyMatch(
                        state -> state.attributes().mtimeNanos() == item.stamp().mtimeNanos());
    }

    private boolean isChangedSince(IndexRecord record) {
        Entry entry = catalog.<@Nullable Entry>read(view -> view.entry(record.id()));
        return entry == null || entry.changed().logIndex() > loss.syncedIndex();
    }

    /// Whether this node had seen the file, or a directory above it, missing before the loss.
    private boolean isDeleted(IndexRecord record) {
        for (IndexRecord at = record;
                at != null && observation.isLost(at.inode());
                at = index.record(at.diskName().directory())) {
            if (waiting.hasMissing(at)) {
                return true;
            }
        }
        return false;
    }

    private boolean isTouched(Stamp stamp) {
        return isInDoubt(stamp.ctimeNanos());
    }

    private boolean isInDoubt(long nanos) {
        return nanos >= loss.sinceNanos() && nanos <= loss.beforeNanos();
    }

    /// Removes the record of a missing file that the loss may have taken: its entry or its directory has changed
    /// since the last sync point.
    private void forgetIfLost(IndexRecord record) {
        Item next = observation.at(record.diskName());
        if (next != null
                && next.content() instanceof Content.File
                && record.content() instanceof Content.File
                && (next.stamp().ctimeNanos() > loss.beforeNanos() || isEdit(next))) {
            // A program has saved over it.
            return;
        }
        if (isChangedSince(record) || isTouched(record.stamp()) || isDirectoryTouched(record)) {
            index.remove(record.inode());
            observation.refresh(record.inode());
        }
    }

    private boolean isEdit(Item item) {
        Diagnosis diagnosis = diagnoses.get(item);
        return diagnosis != null && diagnosis.fate() == Fate.EDIT;
    }

    /// Reads the nearest directory that exists.
    private boolean isDirectoryTouched(IndexRecord record) {
        IndexRecord above = index.record(record.diskName().directory());
        RelativePath path = locations.path(record.diskName());
        try {
            return path == null ? above == null || isDirectoryTouched(above) : hasOtherNames(path.parent());
        } catch (IOException unreadable) {
            return true;
        }
    }

    /// Each sync point changes the ctime of a disk's top directory, see [FolderAge].
    private boolean hasOtherNames(RelativePath directory) throws IOException {
        Stamp stamp = folder.stat(directory);
        boolean isTop = directory.isRoot() || MountedDisks.isTop(folder, directory);
        return stamp != null && isInDoubt(isTop ? stamp.mtimeNanos() : stamp.ctimeNanos());
    }

    private void settle(Item item, @Nullable IndexRecord record) {
        Diagnosis diagnosis = diagnoses.get(item);
        if (diagnosis == null || !settled.add(item)) {
            // A program has changed it since it was read.
            return;
        }
        IndexRecord base = record == null ? diagnosis.base() : record;
        if (record != null) {
            index.put(repaired(item, record, diagnosis));
            observation.refresh(item.inode());
        } else if (diagnosis.fate() == Fate.REPLACED
                && (base != null || diagnosis.revision().isPresent())) {
            // The loss has brought back a replaced or deleted file, or left a part of a new one.
            EntryId id = diagnosis
                    .revision()
                    .map(HistoryRecord::entry)
                    .orElseGet(() -> Objects.requireNonNull(base).id());
            IndexRecord main = index.main(id);
            index.put(item.record(id, Revision.NONE, main != null && observation.item(main.inode()) != null));
            observation.refresh(item.inode());
        }
    }

    /// The record by which the next plan proposes the programs' changes to the file, and reverts the rest. A file with
    /// an old revision is replaced or removed.
    private IndexRecord repaired(Item item, IndexRecord record, Diagnosis diagnosis) {
        IndexRecord old = item.record(record.id(), Revision.NONE, record.isSpare());
        boolean isOwn = diagnosis.isNamedByProgram() || waiting.hasAttributes(item);
        IndexRecord base = switch (diagnosis.fate()) {
            case EDIT -> record;
            case CONFLICT_COPY -> record.holding(record.content(), Revision.NONE);
            case REPLACED ->
                isOwn && record.content().equals(item.content())
                        ? record.with(waiting.hasAttributes(item) ? record.attributes() : item.attributes())
                        : old;
        };
        return base.at(diagnosis.isNamedByProgram() ? record.diskName() : item.diskName());
    }

    private boolean isWorthKeeping(Item item, IndexRecord base, RelativePath path) {
        return !item.content().equals(base.content())
                && switch (item.content()) {
                    case Content.File file -> file.sizeBytes() > 0;
                    case Content.Symlink link -> !isRevision(link, base.id(), path, item.stamp());
                    case Content.Directory() -> false;
                };
    }

    /// Copies content that no revision has, and gives it a line in the history of its path. On a worker.
    private boolean keep(Doubtful file) {
        Item item = file.item();
        UndoneFiles.Written written = new UndoneFiles.Written(
                file.path(), file.path(), item.record(EntryId.ROOT, Revision.NONE, false), null, null);
        try {
            if (!undone.keep(written, UndoneLineCodec.encode(written))) {
                return false;
            }

            log.atWarn()
                    .addKeyValue("path", file.path())
                    .log(
                            "a file was written just before the power loss and is restored; lockstep log lists what it held");
            return true;
        } catch (IOException refused) {
            log.atWarn()
                    .addKeyValue("path", file.path())
                    .addKeyValue("cause", refused.toString())
                    .log("a file was written just before the power loss, and becomes a conflict copy");
            return false;
        }
    }

    private boolean isRevision(Content.Symlink link, EntryId id, RelativePath path, Stamp stamp) {
        return revisions(id, path, stamp).stream()
                .anyMatch(revision -> revision.state()
                        .filter(state -> state.content().equals(link))
                        .isPresent());
    }

    // --- revisions ---

    /// Like [#revision], but fetches a content that only its time has matched, and compares the bytes: a program's
    /// edit can have the time of a revision. Blocks.
    private Optional<HistoryRecord> provenRevision(Item item, RelativePath path) {
        Optional<HistoryRecord> found = revision(item, path);
        if (!(found.flatMap(HistoryRecord::state)
                                .map(HistoryRecord.State::content)
                                .orElse(null)
                        instanceof Content.File whole)
                || whole.equals(item.content())) {
            return found;
        }
        try (OpenContent own = contents.open(whole.digest(), ContentCheck.ALL_BYTES)) {
            if (own != null) {
                return found;
            }
            Futures.await(peers.fetch(whole, Optional.empty()), Duration.ofSeconds(FETCH_SECONDS_MAX));
            Optional<HistoryRecord> proven = revision(item, path);
            if (!found.get().isCurrent()) {
                contents.staged().moveToHistory(whole.digest());
            }
            return proven;
        } catch (IOException unavailable) {
            return found;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return found;
        }
    }

    private Optional<HistoryRecord> revision(Item item, RelativePath path) {
        IndexRecord record = index.record(item.inode());
        return item.content() instanceof Content.File file
                ? revisionIn(folder, path, file, item.stamp(), record == null ? EntryId.ROOT : record.id())
                : Optional.empty();
    }

    private synchronized RecentRevisions recent() {
        if (recent == null) {
            recent = RecentRevisions.since(catalog, loss.syncedIndex());
        }
        return recent;
    }

    /// The newest revision that the file holds: whole, or with its end lost or replaced by zeros.
    ///
    /// @param id of the entry that the file had, [EntryId#ROOT] if that is unknown
    Optional<HistoryRecord> revisionIn(
            FolderRoot root, RelativePath path, Content.File content, Stamp stamp, EntryId id) {
        return revisions(id, path, stamp).stream()
                .filter(revision -> revision.state().isPresent()
                        && revision.state().get().content() instanceof Content.File whole
                        && (whole.equals(content)
                                || isPart(
                                        root,
                                        path,
                                        stamp,
                                        whole,
                                        revision.state().get().attributes())))
                .findFirst();
    }

    /// The revisions of the entry and those under the path: the two differ if a program renamed the file over another
    /// one. If the entry is unknown, it may be the one that has been moved away from the path, or the one with the
    /// file's modification time.
    private List<HistoryRecord> revisions(EntryId id, RelativePath path, Stamp stamp) {
        List<HistoryRecord> revisions = new ArrayList<>();
        RelativePath now = catalog.read(view -> view.path(id));
        for (RelativePath one : now == null || now.isRoot() ? Set.of(path) : new LinkedHashSet<>(List.of(now, path))) {
            revisions.addAll(catalog.read(view -> view.history(one, REVISIONS_MAX)));
        }
        EntryId moved = id.equals(EntryId.ROOT) ? recent().byOldPath().get(path) : null;
        RelativePath movedTo = moved == null ? null : catalog.read(view -> view.path(moved));
        if (movedTo != null) {
            revisions.addAll(catalog.read(view -> view.history(movedTo, REVISIONS_MAX)));
        }
        HistoryRecord placed = revisions.isEmpty() || id.equals(EntryId.ROOT)
                ? recent().byMtime().get(stamp.mtimeNanos())
                : null;
        if (placed != null && !revisions.contains(placed)) {
            revisions.addFirst(placed);
        }
        // No file of this node was placed from a loser.
        revisions.removeIf(revision -> revision.what().isLoser());
        return revisions;
    }

    private boolean isPart(FolderRoot root, RelativePath path, Stamp stamp, Content.File whole, Attributes agreed) {
        boolean isSameTime = stamp.sizeBytes() <= whole.sizeBytes() && stamp.mtimeNanos() == agreed.mtimeNanos();
        try (FileHandle file = root.openRead(path);
                OpenContent open = contents.open(whole.digest(), ContentCheck.NONE)) {
            // Compare bytes if possible: two files can have the same modification time. A damaged copy counts as none.
            // It may be this very file, if the loss has left it the stamp of its record.
            return open == null
                    ? isSameTime
                    : open.isTornIn(file) && (isSameTime || open.digest().equals(whole.digest()));
        } catch (IOException unreadable) {
            return false;
        }
    }
}
