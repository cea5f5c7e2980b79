package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.LockFiles;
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
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.materialize.Locations;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.UndoneCodec;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.Observation;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Decides, for each file, whether a difference that is found after a power loss is damage or a real edit by a
/// program. Only the control loop calls this class, and workers read the files for it.
///
/// Everything that was written before the last checkpoint (sync point) is durable. Of the later writes, the disk
/// may have kept any subset. A file may be truncated or contain zeros, a new file may be missing, a deleted file
/// may have returned, and the folder index may be older or newer than the files. Ordinary reconciliation would
/// mistake all of these for local edits, and would replicate the damage to every node.
///
/// The rule is that the committed state wins. A file is in doubt if it differs from its index record and may have
/// been written between the last sync point and the loss. Such a file is restored from the catalog, unless the
/// notes in [WaitingChanges] show that a program edited the file. Changes from before the sync point, and writes
/// from after the boot, are ordinary edits.
///
/// This class does not write to the folder. It corrects the folder index, and the next reconciliation plan does
/// the rest:
///
/// - If the record describes the file as it is on disk, with [Revision#NONE], the plan sees no local change. It
///   replaces, moves or removes the file to match the catalog.
/// - If the record of a missing file is removed, the plan writes the entry to the folder again.
/// - If the record is left unchanged, the plan proposes the difference as an edit or a deletion.
///
/// No confirmed bytes are lost. A change is confirmed only after its commit, when a majority has its content on
/// disk, and [Recovery] calls this class only after the catalog has caught up. Restoring a file from the catalog
/// therefore cannot revert a committed change. Uncommitted bytes are protected too: content that matches no
/// revision stays in the folder, or is copied to the history before it is replaced. [#provenRevision] describes
/// an exception.
public final class AfterPowerLoss {
    private static final Logger log = LoggerFactory.getLogger(AfterPowerLoss.class);

    /// The maximum number of revisions that are read from the history of one path and compared with a file.
    private static final int REVISIONS_MAX = 64;

    /// The maximum number of entries that were moved away from one path and are compared with a file at that path.
    private static final int MOVED_MAX = 64;

    private static final int FETCH_SECONDS_MAX = 30;

    private final PowerLoss loss;
    private final ClusterLink cluster;
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final FolderRoot folder;
    private final Locations locations;
    private final ContentStore contents;
    private final LostDirectories directories;
    private final WaitingChanges waiting;
    private final FileKinds kinds;
    private final UndoneFiles undone;
    private final Set<Inode> read = new HashSet<>();
    /// The diagnosis of each file that a worker has examined. The key is the scanned state of the file, so a
    /// diagnosis no longer applies once the file has changed again.
    private final Map<Item, Diagnosis> diagnoses = new HashMap<>();

    private final Set<Item> settled = new HashSet<>();
    /// The changed files that [#settle] has found on disk.
    private final SpillingSet<Inode> present;

    private boolean hasSettledOnce;
    private boolean isReading;
    private @Nullable RecentRevisions recent;

    /// A file that the power loss may have damaged.
    ///
    /// @param base the file's own index record, or else the record of a missing file that had the same name; null
    ///     if there is neither
    private record Doubtful(
            Item item, RelativePath path, @Nullable IndexRecord base) {}

    /// The result of examining a file that the power loss may have damaged.
    ///
    /// @param revision the revision that the file contains, either complete or torn (truncated or partly zeroed)
    /// @param isNamedByProgram whether a program created or renamed the file, and that change was not committed
    ///     yet
    private record Diagnosis(
            @Nullable IndexRecord base, Optional<HistoryRecord> revision, Fate fate, boolean isNamedByProgram) {}

    /// What happens to the content of a file that the power loss may have damaged.
    private enum Fate {
        /// A program wrote the content. The file stays in the folder and is proposed as an edit.
        EDIT,
        /// The file may be overwritten, because its content is empty, matches all or part of a revision, or
        /// has been copied to the history. This value is also used for a new file that matches no catalog
        /// entry, although nothing overwrites such a file.
        REPLACED,
        /// The content is unknown and could not be copied to the history. It is kept as a conflict copy instead.
        CONFLICT_COPY
    }

    public AfterPowerLoss(
            PowerLoss loss,
            FolderTrees trees,
            FolderStores stores,
            ClusterLink cluster,
            WaitingChanges waiting,
            FileKinds kinds) {
        this.waiting = waiting;
        this.kinds = kinds;
        this.undone = stores.undone();
        this.loss = loss;
        this.cluster = cluster;
        this.catalog = trees.catalog();
        this.index = trees.index();
        this.observation = trees.observation();
        this.present = observation.bounds().inodes();
        this.folder = stores.root();
        this.locations = trees.locations();
        this.contents = stores.contents();
        this.directories = new LostDirectories(catalog, index, observation, loss.syncedIndex());
    }

    /// Examines the possibly damaged files on a worker thread. Comparing a large file with many revisions can
    /// take minutes, and the control loop has to stay responsive during that time.
    ///
    /// @return whether files are still being examined, in which case [#settle] must not be called yet
    boolean readInBackground(Backlog backlog, Background background) {
        List<Doubtful> unread = new ArrayList<>();
        for (Inode inode : isReading ? Set.<Inode>of() : backlog.outgoing().toCompare()) {
            Item item = observation.item(inode);
            RelativePath path = item == null || !isDoubtful(item) ? null : locations.path(item.diskName());
            // Each file is examined only once. Otherwise a program that keeps writing could delay recovery
            // forever.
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

    /// Returns the index record that a file has to be compared with, or null if the file seems to be new.
    ///
    /// Records are keyed by inode, and both this node and many programs replace a file by renaming a new inode
    /// over it. A file without a record may therefore be the successor of the file that is recorded under the
    /// same name. If that recorded file is missing, its record is the base.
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

    /// Decides what happens to the content of a possibly damaged file. Runs on a worker.
    ///
    /// If [WaitingChanges] shows that a program wrote the content, the file is an edit and stays in the folder.
    ///
    /// If the content is a complete or partly written revision, the file may be replaced. The cluster already has
    /// these bytes, and proposing a partly written revision would truncate the file on every node.
    ///
    /// Any other content of a known file is either garbage from the power loss, or an edit from after the last
    /// checkpoint. The two cannot be told apart. The committed version wins, but the content is first copied to
    /// the history. If that copy fails, the content becomes a conflict copy, so it is kept in either case.
    ///
    /// A file that has no index record, replaced no known file and matches no revision is treated as a new file.
    /// It needs no copy, because nothing replaces it.
    ///
    /// A file that a program has changed since the boot is an edit, unless it is a partly written revision.
    private Diagnosis examine(Doubtful file) {
        Item item = file.item();
        IndexRecord base = file.base();
        Optional<HistoryRecord> revision = provenRevision(item, file.path());
        boolean isChangedSinceBoot = isChangedSinceBoot(item, base);
        if (isChangedSinceBoot && revision.filter(one -> isTorn(item, one)).isEmpty()) {
            return new Diagnosis(base, revision, Fate.EDIT, true);
        }
        boolean isNamed = (isChangedSinceBoot || waiting.hasName(item)) && (base == null || !isMovedAway(base, file));
        if (base == null ? isUncommittedNewFile(file) : isEdit(file, base, revision)) {
            return new Diagnosis(base, revision, Fate.EDIT, isNamed);
        }
        boolean isUnknown = base != null && revision.isEmpty() && isWorthKeeping(item, base, file.path());
        return new Diagnosis(base, revision, isUnknown && !keep(file) ? Fate.CONFLICT_COPY : Fate.REPLACED, isNamed);
    }

    /// Returns whether a program has changed the file in any way since the boot. A ctime that the index record
    /// already has is from the previous run, whose clock may have been ahead.
    private boolean isChangedSinceBoot(Item item, @Nullable IndexRecord record) {
        long ctimeNanos = item.stamp().ctimeNanos();
        return ctimeNanos > loss.beforeNanos()
                && (record == null || record.stamp().ctimeNanos() != ctimeNanos);
    }

    /// Returns whether the file has only a part of the revision that [#provenRevision] has found for it. A match
    /// by size and mtime is not enough here, so a file that is not empty must have been compared byte by byte.
    private boolean isTorn(Item item, HistoryRecord revision) {
        return revision.state().orElseThrow().content() instanceof Content.File whole
                && !whole.equals(item.content())
                && (item.stamp().sizeBytes() == 0 || Io.orElse(() -> contents.has(whole.digest()), false));
    }

    /// Returns whether the notes in [WaitingChanges] show that a program has created the file, and this node has
    /// not committed it since. Such a file may equal a known revision, for example after `cp -p` or a restore
    /// from a backup.
    private boolean isUncommittedNewFile(Doubtful file) {
        Item item = file.item();
        return waiting.hasName(item)
                && waiting.hasContent(item)
                && revisions(EntryId.ROOT, file.path(), item.stamp()).stream()
                        .noneMatch(one -> one.revision().logIndex() > loss.syncedIndex()
                                && one.by().node().equals(cluster.node()))
                && !isMerged(file);
    }

    /// Returns whether the file's content was committed at its path after the last checkpoint, by any node.
    private boolean isMerged(Doubtful file) {
        return catalog.read(view -> view.history(file.path(), REVISIONS_MAX)).stream()
                .anyMatch(one -> one.revision().logIndex() > loss.syncedIndex() && isContentOf(one, file.item()));
    }

    private static boolean isContentOf(HistoryRecord revision, Item item) {
        return revision.state()
                .filter(state -> state.content().equals(item.content()))
                .isPresent();
    }

    /// Returns whether the power loss has undone a rename that this node made to follow a commit. The file is
    /// then back at a path from which a commit after the last checkpoint had moved it. This old name must not be
    /// proposed, because that would revert the committed move on every node.
    private boolean isMovedAway(IndexRecord base, Doubtful file) {
        return !base.diskName().equals(file.item().diskName())
                && recent().movedFrom(file.path()).contains(base.id());
    }

    /// Returns whether the file's content is an uncommitted edit by a program. The evidence comes from the notes
    /// that [WaitingChanges] stores at each checkpoint (sync point).
    ///
    /// If a note has exactly this content, the node had read these bytes before the power loss, so they are not
    /// damage. They are an edit even if they equal an old revision or a prefix of one, because a program may
    /// shorten a file or restore an earlier text.
    ///
    /// The note is ignored if the edit was committed after the last checkpoint. That is the case if the file
    /// equals a revision from after the checkpoint, or is a partly written copy of such a revision that this node
    /// proposed. Only the index record of the commit was lost, and proposing the edit again could cause a
    /// conflict.
    ///
    /// If no note has this content, a program may have continued to write after the node last read the file, as
    /// with a log file. The content is then an edit if a checkpoint had already made the program's earlier writes
    /// durable. Restoring the catalog's version would discard those writes. A file that is empty or matches a
    /// revision is still treated as damaged.
    private boolean isEdit(Doubtful file, IndexRecord base, Optional<HistoryRecord> revision) {
        Item item = file.item();

        boolean isCommitted = revision.filter(one -> one.revision().logIndex() > loss.syncedIndex())
                .filter(one -> one.by().node().equals(cluster.node()) || isContentOf(one, item))
                .isPresent();
        return waiting.hasContent(item)
                ? !isCommitted && !isMerged(file)
                : revision.isEmpty()
                        && item.stamp().sizeBytes() > 0
                        && (waiting.hasRewritten(item, base) || isFlushedByProgram(file, base));
    }

    /// A file that this node has written has the mtime of a revision, which differs from its ctime.
    private boolean isFlushedByProgram(Doubtful file, IndexRecord base) {
        Stamp stamp = file.item().stamp();
        return kinds.hasFlushed(file.path(), stamp)
                && (stamp.mtimeNanos() == stamp.ctimeNanos()
                        || revisions(base.id(), file.path(), stamp).stream()
                                .flatMap(one -> one.state().stream())
                                .noneMatch(state -> state.attributes().mtimeNanos() == stamp.mtimeNanos()));
    }

    /// Corrects the index records of the changed files, so that reconciliation reverts the damage and proposes
    /// only real edits. There are three cases.
    ///
    /// An indexed file is missing. If [WaitingChanges] shows that the file was already missing before the power
    /// loss, a program deleted it. The index record then stays, so that the deletion is proposed. Otherwise
    /// [#forgetIfLost] decides.
    ///
    /// A directory has no index record. Unless a program is known to have created the directory, the record may
    /// have been lost. [LostDirectories] looks up the catalog entry, so that the directory is not proposed as
    /// new.
    ///
    /// Any other file may have been damaged. Its index record is updated according to its [Diagnosis]. Files that
    /// the power loss cannot have affected keep their index records, and their differences are proposed as usual.
    void settle(Backlog backlog) {
        // The children of a missing directory are added to this queue, because they are missing, too.
        Deque<Inode> files = new ArrayDeque<>(backlog.outgoing().toCompare());
        while (!files.isEmpty()) {
            Inode inode = files.removeFirst();
            Item item = observation.item(inode);
            IndexRecord record = index.record(inode);
            if (record != null) {
                backlog.incoming().changed(record.id());
            }
            if (item != null && observation.isDiffering(inode)) {
                present.add(inode);
            }
            if (item != null && record != null) {
                reinstate(record);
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
            if (item != null && item.content() instanceof Content.File && base(item) == null && isEdit(item)) {
                continueEmptyFile(item);
            }
        }
        hasSettledOnce = true;
    }

    /// Makes a file represent its entry again if the power loss has undone its replacement. The successor is
    /// recorded before the exchange, so the index may name a file that never reached the disk. The entry would
    /// then be written to the folder a second time.
    private void reinstate(IndexRecord record) {
        IndexRecord main = index.main(record.id());
        if (!record.isSpare() && (main == null || observation.isLost(main.inode()))) {
            index.put(record);
            observation.refresh(record.inode());
        }
    }

    /// Makes a file without an index record an edit of the empty file that this node has committed at its path
    /// since the last checkpoint. The power loss has destroyed the record, and the file would conflict with its own
    /// beginning.
    private void continueEmptyFile(Item item) {
        RelativePath path = locations.path(item.diskName());
        Entry entry = path == null ? null : catalog.find(path).orElse(null);
        if (path != null
                && entry != null
                && entry.content() instanceof Content.File content
                && content.sizeBytes() == 0
                && entry.revision().logIndex() > loss.syncedIndex()
                && index.main(entry.id()) == null
                && catalog.read(view -> view.history(path, 1)).stream()
                        .anyMatch(one -> one.by().node().equals(cluster.node()))) {
            index.put(item.record(entry.id(), entry.revision(), false)
                    .holding(content, entry.revision())
                    .with(entry.attributes())
                    .seen(item.stamp().withoutCtime(), false));
            observation.refresh(item.inode());
        }
    }

    boolean isReading() {
        return isReading;
    }

    /// Forgets the files that no longer differ from the folder index, to make space for the next batch.
    void endBatch() {
        read.removeIf(file -> !observation.isDiffering(file));
        diagnoses.keySet().removeIf(item -> !read.contains(item.inode()));
        settled.retainAll(diagnoses.keySet());
    }

    void end() {
        present.clear();
    }

    /// Recreates the old revisions of appended files in the history, in case the power loss has destroyed them.
    ///
    /// When a small file is appended to, its previous revision is copied to the history, and that copy is not
    /// durable until the next checkpoint. The old revision is a prefix of the next revision, so it can be rebuilt
    /// from that revision. The revisions are visited newest first, so that each recreated revision can be the
    /// source of its predecessor.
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
                    .log("could not recreate an old revision in the history after the power loss");
        }
    }

    /// Returns whether the power loss may have caused the difference between a file and its index record. That is
    /// possible if the file's ctime is between the last checkpoint and the power loss. The clock may have been
    /// changed, so [#isOfThisNode] also looks for evidence that does not depend on the clock. A later change
    /// overwrites the ctime, which [#isUnwrittenSinceBoot] takes into account.
    private boolean isDoubtful(Item item) {
        return item.isRead()
                && observation.isDiffering(item.inode())
                && kinds.of(item.kind()).isDamagedByPowerLoss()
                && (isTouched(item.stamp()) || isOfThisNode(item) || isUnwrittenSinceBoot(item));
    }

    /// Returns whether a file with a ctime from after the boot still has bytes that were written just before the
    /// power loss. A program changes the ctime without writing when it sets the permissions or the owner, renames
    /// the file, or adds or removes a hard link. None of these repairs the damage, and none changes the mtime.
    private boolean isUnwrittenSinceBoot(Item item) {
        Stamp stamp = item.stamp();
        IndexRecord record = index.record(item.inode());
        if (!(item.content() instanceof Content.File)
                || !isChangedSinceBoot(item, record)
                || stamp.birthNanos() > loss.beforeNanos()
                || (record != null && record.content().equals(item.content()))) {
            return false;
        }
        RelativePath path = locations.path(item.diskName());
        return isInDoubt(stamp.mtimeNanos())
                || (path != null && revisionsInDoubt(item, record, path).anyMatch(one -> hasMtimeOf(one, item)));
    }

    /// Returns whether the file differs because one of this node's own writes was lost. This check is for files
    /// whose ctime is not between the last checkpoint (sync point) and the power loss.
    ///
    /// If the ctime equals the recorded one but the content differs, no program can have written to the file,
    /// because every write changes the ctime. The inode reached the disk, and the data did not.
    ///
    /// Otherwise, a file with a ctime from after the power loss was changed by a program.
    ///
    /// A file with a ctime from before the last checkpoint has been rolled back if its index record has a ctime
    /// from after that checkpoint. The record reached the disk, and the change that it describes did not.
    ///
    /// Such a file may also be damaged if its mtime matches a revision that was still current after that
    /// checkpoint. Either this node wrote the revision while its clock was behind, or the power loss has brought
    /// back a file that this node had replaced or removed. In both cases, proposing the file could overwrite a
    /// committed change with older or incomplete content. A file that was brought back is recognized by its
    /// content too, because the history keeps only the last mtime of a revision.
    private boolean isOfThisNode(Item item) {
        IndexRecord record = index.record(item.inode());
        if (record != null
                && record.stamp().ctimeNanos() == item.stamp().ctimeNanos()
                && !record.content().equals(item.content())) {
            return true;
        }
        RelativePath path = item.stamp().ctimeNanos() < loss.sinceNanos() ? locations.path(item.diskName()) : null;
        IndexRecord known = record == null ? index.at(item.diskName()) : record;
        if (path == null
                || (record == null && known != null && isInDoubt(known.stamp().birthNanos()))) {
            // An old file has the name of a file that was created just before the power loss.
            return path != null;
        }
        if (item.content().isDirectory()) {
            // The power loss may have undone the removal or the move of a directory, see [LostDirectories].
            return known == null || !known.content().isDirectory() || isChangedSince(known);
        }
        return (record != null && isTouched(record.stamp()))
                || revisionsInDoubt(item, record, path)
                        .anyMatch(one -> hasMtimeOf(one, item) || (record == null && isBroughtBack(one, item)));
    }

    /// Returns the revisions that this node may have written to the file, or may have replaced or removed, since
    /// the last checkpoint.
    private Stream<HistoryRecord> revisionsInDoubt(Item item, @Nullable IndexRecord record, RelativePath path) {
        return revisions(record == null ? EntryId.ROOT : record.id(), path, item.stamp()).stream()
                .filter(one -> (record == null && one.isCurrent())
                        || one.superseded()
                                        .map(HistoryRecord.Superseded::by)
                                        .orElse(one.revision())
                                        .logIndex()
                                > loss.syncedIndex());
    }

    private static boolean hasMtimeOf(HistoryRecord revision, Item item) {
        return revision.state()
                .filter(state -> state.attributes().mtimeNanos() == item.stamp().mtimeNanos())
                .isPresent();
    }

    /// Returns whether the file has the content of a revision that existed at the last checkpoint, and has been
    /// superseded since.
    private boolean isBroughtBack(HistoryRecord revision, Item item) {
        return !revision.isCurrent()
                && revision.revision().logIndex() <= loss.syncedIndex()
                && isContentOf(revision, item);
    }

    /// Returns whether the file's catalog entry is deleted, or was changed after the last checkpoint.
    private boolean isChangedSince(IndexRecord record) {
        Entry entry = catalog.entry(record.id());
        return entry == null || entry.changed().logIndex() > loss.syncedIndex();
    }

    /// Returns whether [WaitingChanges] shows that the file or a directory above it was already missing before
    /// the power loss.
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

    /// Removes the index record of a missing file if the power loss may have destroyed the file. Reconciliation
    /// then writes the file to the folder again, instead of deleting it on every node.
    ///
    /// The file may have been lost if its entry has changed since the last checkpoint, or if the file or its
    /// directory was changed between that checkpoint and the power loss. A real deletion from those last seconds
    /// looks the same, and is reverted too. That is the safe mistake: the user can repeat the deletion, and no
    /// content is lost.
    ///
    /// In all other cases the file was durable, so a program must have deleted it. The index record stays, and
    /// the deletion is proposed.
    private void forgetIfLost(IndexRecord record) {
        Item next = observation.at(record.diskName());
        if (next != null
                && next.content() instanceof Content.File
                && record.content() instanceof Content.File
                && isEdit(next)) {
            // A program has replaced the file, either after the power loss or in an edit that WaitingChanges
            // has noted. Keep the index record, so that the new file is proposed as an edit without a
            // conflict.
            return;
        }
        boolean mayBeRewritten = isChangedSince(record) && !isDurableAsCommitted(record);
        if (!hasExistedInThisRun(record)
                && !hasBecomePart(record)
                && (mayBeRewritten || isTouched(record.stamp()) || isDirectoryTouched(record))) {
            index.remove(record.inode());
            observation.refresh(record.inode());
        }
    }

    /// Returns whether an empty file seems to be missing only because a program has made it the journal of a database.
    /// A journal is not replicated, and no other file can be written under its name.
    private boolean hasBecomePart(IndexRecord record) {
        RelativePath path = locations.path(record.diskName());
        return path != null
                && record.content() instanceof Content.File file
                && file.sizeBytes() == 0
                && Io.orElse(() -> kinds.live().wholeOf(path).isPresent(), false);
    }

    /// Returns whether the commits since the last checkpoint have only caught up with a file that was already
    /// durable. This node then had no reason to write the file again.
    private boolean isDurableAsCommitted(IndexRecord record) {
        Entry entry = catalog.entry(record.id());
        return waiting.wasDurable(record)
                && entry != null
                && entry.revision().equals(record.revision())
                && Objects.equals(catalog.read(view -> view.path(record.id())), locations.path(record.diskName()));
    }

    /// Returns whether this node has found or written a missing file since the power loss, so that only a program
    /// can have deleted it. This happens because files are already replicated while the recovery waits for the
    /// last scans. The ctime is no evidence in the first pass, where all records are from the previous run, whose
    /// clock may have been ahead.
    private boolean hasExistedInThisRun(IndexRecord record) {
        return present.contains(record.inode())
                || (hasSettledOnce && record.stamp().ctimeNanos() > loss.beforeNanos());
    }

    private boolean isEdit(Item item) {
        Diagnosis diagnosis = diagnoses.get(item);
        return diagnosis == null
                ? item.stamp().ctimeNanos() > loss.beforeNanos()
                        || !kinds.of(item.kind()).isDamagedByPowerLoss()
                : diagnosis.fate() == Fate.EDIT;
    }

    /// Returns whether the nearest existing ancestor of a missing file was changed between the last checkpoint
    /// and the power loss. A directory that cannot be read is treated as changed, because restoring the file is
    /// the safe choice.
    private boolean isDirectoryTouched(IndexRecord record) {
        IndexRecord above = index.record(record.diskName().directory());
        RelativePath path = locations.path(record.diskName());
        return Io.orElse(
                () -> path == null ? above == null || isDirectoryTouched(above) : mayHaveLostNames(path.parent()),
                true);
    }

    /// Returns whether files may have been added to or removed from a directory between the last checkpoint and
    /// the power loss. The check uses the ctime, except for the top directory of a disk. There it uses the mtime,
    /// because every checkpoint changes the ctime of that directory (see [FolderAge]).
    private boolean mayHaveLostNames(RelativePath directory) throws IOException {
        Stamp stamp = folder.stat(directory);
        boolean isTop = directory.isRoot() || MountedDisks.isTop(folder, directory);
        return stamp != null && isInDoubt(isTop ? stamp.mtimeNanos() : stamp.ctimeNanos());
    }

    /// Writes the index record of a possibly damaged file, according to the file's [Diagnosis].
    ///
    /// If the file already has an index record, [#repaired] computes the new record.
    ///
    /// A file without an index record is assigned to a known catalog entry if its content may be replaced. The
    /// power loss has then either brought back an old file, or kept a new file but lost its record. The new
    /// record makes reconciliation update or remove the file, instead of proposing it as new. If another file in
    /// the folder already represents that entry, the record is marked as spare, and the duplicate file is
    /// removed. This also happens to a file that a program has recreated with the content of an old
    /// revision after the last checkpoint, because [WaitingChanges] has no note about it.
    ///
    /// Any other file gets no index record, and is therefore proposed: as a new file, as an edit of the file that
    /// it replaced, or as a conflict copy.
    private void settle(Item item, @Nullable IndexRecord record) {
        Diagnosis diagnosis = diagnoses.get(item);
        if (diagnosis == null || !settled.add(item)) {
            // Either the index record is already corrected, or a program has edited the file since the boot.
            return;
        }
        IndexRecord base = record == null ? diagnosis.base() : record;
        if (record != null) {
            index.put(repaired(item, record, diagnosis));
            observation.refresh(item.inode());
        } else if (diagnosis.fate() == Fate.REPLACED
                && (base != null || diagnosis.revision().isPresent())) {
            // Prefer the catalog entry of the revision that matches the file's content. The file name is less
            // reliable, because names are reused.
            EntryId id = diagnosis
                    .revision()
                    .map(HistoryRecord::entry)
                    .orElseGet(() -> Objects.requireNonNull(base).id());
            IndexRecord main = index.main(id);
            boolean hasMain = main != null && observation.item(main.inode()) != null;
            index.put(outdated(item, id, hasMain || (base == null && isEmptyElsewhere(item, id))));
            observation.refresh(item.inode());
        }
    }

    /// Returns whether the file is empty, and is not at the path of the entry. Perhaps only the mtime connects the
    /// two, so the file must not represent the entry: a program that renamed it would rename the entry everywhere.
    private boolean isEmptyElsewhere(Item item, EntryId id) {
        return item.stamp().sizeBytes() == 0 && !Objects.equals(catalog.path(id), locations.path(item.diskName()));
    }

    private static IndexRecord outdated(Item item, EntryId id, boolean isSpare) {
        boolean isLock = LockFiles.isOne(item.diskName().name(), item.content());
        return item.record(id, isLock ? Revision.OUTDATED : Revision.NONE, isSpare);
    }

    /// Returns the corrected index record of a file. Reconciliation proposes every difference between the index
    /// record and the disk, and makes everything else match the catalog. The record therefore determines which
    /// changes are kept and which are reverted.
    ///
    /// An edited file keeps its record, so the edit is proposed with the base revision that the program saw.
    ///
    /// If unknown content could not be copied to the history, the record loses its base revision. The file is
    /// proposed, and becomes a conflict copy because it is not based on the entry's current revision.
    ///
    /// Content that may be replaced is recorded as it is on disk, with [Revision#NONE], so the file is replaced
    /// or removed. The exception is a file with intact content whose name or attributes a program has changed.
    /// That file keeps its revision, and the program's change is proposed.
    ///
    /// The name is decided separately. After a program's rename, the record keeps the old name, so the rename is
    /// proposed. Otherwise the record gets the name on disk, so the file is moved to its name in the catalog.
    private IndexRecord repaired(Item item, IndexRecord record, Diagnosis diagnosis) {
        IndexRecord old = outdated(item, record.id(), record.isSpare());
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

    /// Returns whether replacing the file would destroy information. Nothing is lost if the file is empty, is a
    /// directory, matches its index record, or is a symlink that matches a known revision.
    private boolean isWorthKeeping(Item item, IndexRecord base, RelativePath path) {
        return !item.content().equals(base.content())
                && switch (item.content()) {
                    case Content.File file -> file.sizeBytes() > 0;
                    case Content.Symlink _ ->
                        revisions(base.id(), path, item.stamp()).stream().noneMatch(one -> isContentOf(one, item));
                    case Content.Directory() -> false;
                };
    }

    /// Makes a durable copy of content that matches no revision, and queues a history record for the file's path.
    /// `lockstep log` then lists the copy as an undone version. Runs on a worker.
    ///
    /// @return false if the copy could not be written, or if the file has changed since it was scanned
    private boolean keep(Doubtful file) {
        Item item = file.item();
        UndoneFiles.Written written = new UndoneFiles.Written(
                file.path(), file.path(), item.record(EntryId.ROOT, Revision.NONE, false), null, null);
        try {
            if (!undone.keep(written, UndoneCodec.encode(written))) {
                return false;
            }
            undone.use().undid(file.path());
            log.atWarn()
                    .addKeyValue("path", file.path())
                    .log("reverting a file that was written just before the power loss;"
                            + " run lockstep log to find the replaced content, which is listed as undone");
            return true;
        } catch (IOException refused) {
            log.atWarn()
                    .addKeyValue("path", file.path())
                    .addKeyValue("cause", refused.toString())
                    .log("a file that was written just before the power loss could not be copied to the history;"
                            + " keeping it as a conflict copy");
            return false;
        }
    }

    // --- revisions ---

    /// Returns the revision that the file contains, and verifies the match byte by byte if possible. This method
    /// may block on a download.
    ///
    /// If this node does not have the content of a revision, [#revision] can match it only by size and mtime. A
    /// program's edit can have the same mtime, and would then be replaced without a copy. This method therefore
    /// fetches the content and compares again. It does the same if [#touchedRevision] may have lost its match.
    ///
    /// If no peer delivers the content within 30 s, the match by mtime is accepted. The file is then replaced
    /// without a copy, although its bytes were not compared.
    private Optional<HistoryRecord> provenRevision(Item item, RelativePath path) {
        Optional<HistoryRecord> found = revision(item, path);
        Optional<HistoryRecord> suspected = found.or(() -> touchedRevision(item, path));
        if (!(suspected
                                .flatMap(HistoryRecord::state)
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
            Futures.await(cluster.peers().fetch(whole, Optional.empty()), Duration.ofSeconds(FETCH_SECONDS_MAX));
            Optional<HistoryRecord> proven = revision(item, path);
            if (!suspected.get().isCurrent()) {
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

    /// Returns the revision at the path if this node may have been writing it to the file, and its attributes have
    /// changed since. The history keeps only the last mtime of a revision, which the file may never have had.
    private Optional<HistoryRecord> touchedRevision(Item item, RelativePath path) {
        return catalog.read(view -> view.find(path)
                .filter(entry -> item.content() instanceof Content.File
                        && entry.revision().logIndex() > loss.syncedIndex()
                        && !entry.changed().equals(entry.revision())
                        && entry.content().fileBytes() >= item.stamp().sizeBytes())
                .flatMap(view::latest));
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

    /// Returns the first revision that matches the file, either completely or as a torn write. A torn file is
    /// truncated, or has zeros in place of some bytes. The revisions of each path are tried newest first.
    ///
    /// @param id the entry that the file belonged to; [EntryId#ROOT] if it is unknown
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

    /// Returns the revisions that the file may contain.
    ///
    /// These are the revisions at the entry's path in the catalog, and the revisions at the file's path on disk.
    /// The two paths differ if, for example, a program has renamed the file over another one.
    ///
    /// If the file's index record was lost, its catalog entry is unknown. More candidates are then added: the
    /// revisions at the [#laterPaths], and a recent revision with the file's mtime.
    private List<HistoryRecord> revisions(EntryId id, RelativePath path, Stamp stamp) {
        List<HistoryRecord> revisions = new ArrayList<>();
        RelativePath now = catalog.read(view -> view.path(id));
        for (RelativePath one : now == null || now.isRoot() ? Set.of(path) : new LinkedHashSet<>(List.of(now, path))) {
            revisions.addAll(catalog.read(view -> view.history(one, REVISIONS_MAX)));
        }
        for (RelativePath later : id.equals(EntryId.ROOT) ? laterPaths(path) : Set.<RelativePath>of()) {
            revisions.addAll(catalog.read(view -> view.history(later, REVISIONS_MAX)));
        }
        HistoryRecord placed = revisions.isEmpty() || id.equals(EntryId.ROOT)
                ? recent().byMtime().get(stamp.mtimeNanos())
                : null;
        if (placed != null && !revisions.contains(placed)) {
            // Files that are written together often have the same mtime. The path then decides.
            boolean isAmbiguous = revisions.stream()
                    .flatMap(one -> one.state().stream())
                    .anyMatch(state -> state.attributes().mtimeNanos() == stamp.mtimeNanos());
            revisions.add(isAmbiguous ? revisions.size() : 0, placed);
        }
        // Ignore versions that were discarded or reverted. They never became current in the catalog, so this
        // node never wrote them to the folder.
        revisions.removeIf(revision -> revision.what().isLoser());
        return revisions;
    }

    /// Returns the other paths to which commits since the last checkpoint may have moved a file, by itself or
    /// together with its directory. For an entry that was deleted afterwards, this is its last path.
    private Set<RelativePath> laterPaths(RelativePath path) {
        Set<RelativePath> paths = new LinkedHashSet<>();
        recent().movedFrom(path).stream()
                .limit(MOVED_MAX)
                .flatMap(id -> lastPath(id).stream())
                .forEach(paths::add);
        IndexRecord directory = index.at(path.parent());
        RelativePath directoryPath = directory == null ? null : catalog.path(directory.id());
        if (directoryPath != null) {
            paths.add(directoryPath.child(path.name()));
        }
        paths.remove(path);
        return paths;
    }

    private Optional<RelativePath> lastPath(EntryId id) {
        return catalog.read(
                view -> Optional.ofNullable(view.path(id)).or(() -> view.end(id).flatMap(HistoryRecord::path)));
    }

    /// Returns whether the file is a partly written copy of `whole`. If this node has the bytes of `whole`, they
    /// are compared with the file, because two different files can have the same mtime. Otherwise only the size
    /// and the mtime are compared.
    private boolean isPart(FolderRoot root, RelativePath path, Stamp stamp, Content.File whole, Attributes agreed) {
        boolean isSameTime = stamp.sizeBytes() <= whole.sizeBytes() && stamp.mtimeNanos() == agreed.mtimeNanos();
        try (FileHandle file = root.openRead(path);
                OpenContent open = contents.open(whole.digest(), ContentCheck.NONE)) {
            // The stored copy of `whole` is not verified, and may even be the damaged file itself. Accept
            // matching bytes only if the mtime matches too, or if the stored copy has the right digest.
            return open == null
                    ? isSameTime
                    : open.isTornIn(file) && (isSameTime || open.digest().equals(whole.digest()));
        } catch (IOException unreadable) {
            return false;
        }
    }
}
