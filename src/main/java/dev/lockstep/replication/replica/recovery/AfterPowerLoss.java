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
import dev.lockstep.replication.replica.core.UndoneCodec;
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

/// Decides, for each file, whether a difference that is found after a power loss is damage or a program's work.
/// Only the control loop calls this class, and workers read the files for it.
///
/// Everything that was written before the last sync point is durable. Of the later writes, the disk may have kept
/// any subset. A file may be truncated or contain zeros, a new file may be missing, a deleted file may have
/// returned, and the folder index may be older or newer than the files. An ordinary plan would mistake all of
/// these for local edits, and would replicate the damage to every node.
///
/// The rule is that the log wins. A file is in doubt if it differs from its index record and may have been
/// written between the last sync point and the loss. Such a file is restored from the catalog, unless the notes
/// in [WaitingChanges] show that it holds a program's work. Changes from before the sync point, and changes from
/// after the boot, are ordinary edits.
///
/// This class does not write to the folder. It corrects the folder index, and the next plan does the rest:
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
    /// The diagnosis of each file that a worker has examined. A file that has changed since then is a different
    /// [Item], and therefore has no diagnosis.
    private final Map<Item, Diagnosis> diagnoses = new HashMap<>();

    private final Set<Item> settled = new HashSet<>();
    private boolean isReading;
    private @Nullable RecentRevisions recent;

    /// A file that the power loss may have damaged.
    ///
    /// @param base the file's own index record, or the record of the missing file that had the same name; null if
    ///     there is neither
    private record Doubtful(
            Item item, RelativePath path, @Nullable IndexRecord base) {}

    /// The result of examining a file that is in doubt.
    ///
    /// @param revision the revision that the file contains, either complete or torn (truncated or partly zeroed)
    /// @param isNamedByProgram whether a program created or renamed the file, and that change was not committed
    ///     yet
    private record Diagnosis(
            @Nullable IndexRecord base, Optional<HistoryRecord> revision, Fate fate, boolean isNamedByProgram) {}

    /// What happens to the content of a file that is in doubt.
    private enum Fate {
        /// The content is a program's work. It stays in the folder and is proposed.
        EDIT,
        /// The content may be replaced, because it is part of a revision, is empty, or has been copied to the
        /// history. A file with neither a base nor a revision also gets this value, but is left in the folder.
        REPLACED,
        /// The content is unknown and could not be copied to the history. It is kept as a conflict copy instead.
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

    /// Has a worker examine the dirty files that are in doubt. Comparing a large file with many revisions can
    /// take minutes, and the control loop has to keep answering during that time.
    ///
    /// @return whether files are still being examined, in which case [#settle] must not be called yet
    boolean readInBackground(DirtySet dirty, Background background) {
        List<Doubtful> unread = new ArrayList<>();
        for (Inode inode : isReading ? Set.<Inode>of() : dirty.files()) {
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

    /// Decides what happens to the content of a file that is in doubt. Runs on a worker.
    ///
    /// If the notes show that the content is a program's work, it is an edit and stays in the folder.
    ///
    /// If the content is a complete or torn revision, it may be replaced. The cluster already has these bytes,
    /// and proposing a torn revision would truncate the file on every node.
    ///
    /// Any other content of a known file may be garbage from the power loss, or an edit that no sync point had
    /// noted yet. The two cannot be told apart. The log wins, but the content is first copied to the history. If
    /// that copy fails, the content becomes a conflict copy, so it is kept in either case.
    ///
    /// A file with neither a base nor a revision is treated as a program's new file. It needs no copy, because
    /// nothing replaces it.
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

    /// Returns whether a commit after the last sync point has moved the file's entry away from the path where the
    /// file is now. In that case a note about this name is outdated: the power loss has reverted a rename that
    /// this node made to follow the commit. Proposing the name would revert the committed move on every node.
    private boolean isMovedAway(IndexRecord base, Doubtful file) {
        return !base.diskName().equals(file.item().diskName())
                && base.id().equals(recent().byOldPath().get(file.path()));
    }

    /// Returns whether the file's content is a program's uncommitted work, according to the notes of the sync
    /// points.
    ///
    /// If a note has exactly this content, the node had read these bytes before the power loss, so they are not
    /// damage. They are an edit even if they equal an old revision or its beginning, because a program may
    /// shorten a file or restore an earlier text.
    ///
    /// That note is outdated if the file matches a revision from after the last sync point: either completely, or
    /// as the torn remains of a revision that this node proposed. The work was then committed, and the power loss
    /// took the index record of that commit. Proposing the work again could make it conflict with its own commit.
    ///
    /// If no note has this content, a program may have continued to write after the node last read the file, as
    /// with a log file. The content is an edit if a sync point had already made the program's earlier bytes at
    /// this name durable, because restoring the catalog's version would discard those bytes. An empty file or a
    /// match with a revision is still treated as damage.
    private boolean isEdit(Item item, IndexRecord base, Optional<HistoryRecord> revision) {
        boolean isCommitted = revision.filter(one -> one.revision().logIndex() > loss.syncedIndex())
                .filter(one -> one.by().node().equals(self)
                        || one.state().orElseThrow().content().equals(item.content()))
                .isPresent();
        return waiting.hasContent(item)
                ? !isCommitted
                : revision.isEmpty() && item.stamp().sizeBytes() > 0 && waiting.hasRewritten(item, base);
    }

    /// Corrects the index records of the dirty files, so that the next plan reverts the damage and proposes only
    /// the work of programs. There are three cases.
    ///
    /// A recorded file is missing. If a note shows that it was already missing before the power loss, a program
    /// deleted it, and the record stays so that the deletion is proposed. Otherwise [#forgetIfLost] decides.
    ///
    /// A directory has no record. Unless a note shows that a program created it, the power loss may have taken
    /// its record. [LostDirectories] finds its entry, so that the directory is not proposed as a new one.
    ///
    /// Any other file that is in doubt gets the record that its diagnosis calls for. Files that are not in doubt
    /// keep their records, and their differences are proposed as usual.
    void settle(DirtySet dirty) {
        // The children of a missing directory are added to this queue, because they are missing, too.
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

    /// Recreates old revisions of appended files that the power loss may have removed from the history.
    ///
    /// When a small file is appended to, its previous revision is copied to the history, and that copy is not
    /// durable until the next sync point. The old revision is a prefix of the next one, so it can be copied from
    /// there again. The revisions are visited newest first, so that each recreated revision can be the source of
    /// the one before it.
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
    /// possible if the file's ctime is between the last sync point and the loss. The clock may have been changed,
    /// so [#isOfThisNode] also looks for evidence that does not depend on it.
    private boolean isDoubtful(Item item) {
        return item.isRead()
                && observation.isDiffering(item.inode())
                && (isTouched(item.stamp()) || isOfThisNode(item));
    }

    /// Returns whether the difference comes from a lost write of this node, although the file's ctime is outside
    /// the period of the power loss.
    ///
    /// If the ctime equals the recorded one but the content differs, no program can have written to the file,
    /// because every write changes the ctime. The inode reached the disk, and the data did not.
    ///
    /// Otherwise, a file with a ctime from after the power loss was changed by a program, and is not in doubt.
    ///
    /// A file with a ctime from before the last sync point is in doubt if it has the mtime of a revision that was
    /// current at some time after that sync point. Either this node wrote the revision while its clock was
    /// behind, or the power loss has brought back a file that this node had replaced or removed. In both cases,
    /// proposing the file could overwrite a committed change with older or torn content.
    private boolean isOfThisNode(Item item) {
        IndexRecord record = index.record(item.inode());
        if (record != null
                && record.stamp().ctimeNanos() == item.stamp().ctimeNanos()
                && !record.content().equals(item.content())) {
            return true;
        }
        RelativePath path = item.stamp().ctimeNanos() < loss.sinceNanos() ? locations.path(item.diskName()) : null;
        if (path == null || item.content().isDirectory()) {
            // An old directory is in doubt if it has no record, or if its entry has changed since the sync point.
            // The power loss may have reverted its removal or its move, see [LostDirectories].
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

    /// Returns whether a commit after the last sync point has changed the record's entry, or the entry is
    /// deleted.
    private boolean isChangedSince(IndexRecord record) {
        Entry entry = catalog.<@Nullable Entry>read(view -> view.entry(record.id()));
        return entry == null || entry.changed().logIndex() > loss.syncedIndex();
    }

    /// Returns whether a note shows that the file, or one of its ancestors, was already missing before the power
    /// loss.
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

    /// Removes the index record of a missing file if the power loss may have taken the file. The next plan then
    /// writes the entry to the folder again, instead of proposing to delete it on every node.
    ///
    /// The file may have been lost if its entry has changed since the last sync point, or if the file or its
    /// directory was changed between that sync point and the loss. A real deletion from those last seconds looks
    /// the same, and is reverted too. That is the safe mistake: the user can repeat the deletion, and no content
    /// is lost.
    ///
    /// In all other cases the file was durable, so a program has deleted it. The record stays, and the deletion
    /// is proposed.
    private void forgetIfLost(IndexRecord record) {
        Item next = observation.at(record.diskName());
        if (next != null
                && next.content() instanceof Content.File
                && record.content() instanceof Content.File
                && (next.stamp().ctimeNanos() > loss.beforeNanos() || isEdit(next))) {
            // A program has replaced the file, either after the power loss or by a noted edit. The record has to
            // stay, so that the new file is proposed as an edit of this entry and does not conflict with it.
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

    /// Returns whether the nearest existing ancestor of a missing file was changed between the last sync point
    /// and the power loss. A directory that cannot be read counts as changed, because restoring the file is the
    /// safe choice.
    private boolean isDirectoryTouched(IndexRecord record) {
        IndexRecord above = index.record(record.diskName().directory());
        RelativePath path = locations.path(record.diskName());
        try {
            return path == null ? above == null || isDirectoryTouched(above) : mayHaveLostNames(path.parent());
        } catch (IOException unreadable) {
            return true;
        }
    }

    /// Returns whether the names in a directory may have changed between the last sync point and the power loss.
    /// For the top directory of a disk, this uses the mtime, because every sync point changes its ctime (see
    /// [FolderAge]).
    private boolean mayHaveLostNames(RelativePath directory) throws IOException {
        Stamp stamp = folder.stat(directory);
        boolean isTop = directory.isRoot() || MountedDisks.isTop(folder, directory);
        return stamp != null && isInDoubt(isTop ? stamp.mtimeNanos() : stamp.ctimeNanos());
    }

    /// Writes the index record of a file that is in doubt, according to its diagnosis.
    ///
    /// A file that has a record gets the result of [#repaired].
    ///
    /// A file without a record is assigned to a known entry if its content may be replaced. The power loss has
    /// then either brought back a file that was replaced or deleted, or kept a new file but not its record. The
    /// new record makes the plan update or remove the file, instead of proposing it as a new one. If another file
    /// in the folder already holds that entry, the record is a spare, and the plan removes this duplicate. The
    /// notes are not consulted for a file without a base, so this also applies to a file that a program has just
    /// recreated with the content of an old revision.
    ///
    /// Any other file stays without a record, and the plan proposes it: as a new file, as an edit of the file
    /// that it replaced, or as a conflict copy.
    private void settle(Item item, @Nullable IndexRecord record) {
        Diagnosis diagnosis = diagnoses.get(item);
        if (diagnosis == null || !settled.add(item)) {
            // Either the file is already handled, or a program has changed it since the boot, which is an edit.
            return;
        }
        IndexRecord base = record == null ? diagnosis.base() : record;
        if (record != null) {
            index.put(repaired(item, record, diagnosis));
            observation.refresh(item.inode());
        } else if (diagnosis.fate() == Fate.REPLACED
                && (base != null || diagnosis.revision().isPresent())) {
            // The revision identifies the entry more reliably than the name does, because names are reused.
            EntryId id = diagnosis
                    .revision()
                    .map(HistoryRecord::entry)
                    .orElseGet(() -> Objects.requireNonNull(base).id());
            IndexRecord main = index.main(id);
            index.put(item.record(id, Revision.NONE, main != null && observation.item(main.inode()) != null));
            observation.refresh(item.inode());
        }
    }

    /// Returns the index record that makes the next plan propose a program's changes to a file, and revert the
    /// rest. The plan proposes every difference between record and disk, and makes everything else match the
    /// catalog.
    ///
    /// An edit keeps its record, so it is proposed with the base revision that the program saw.
    ///
    /// Unknown content that could not be copied keeps the recorded content but loses its base revision. It is
    /// proposed, and becomes a conflict copy because it is not based on the entry's current revision.
    ///
    /// Content that may be replaced is recorded as it is on disk, with [Revision#NONE], so the plan replaces or
    /// removes the file. The exception is a file with intact content whose name or attributes a program has
    /// changed. That file keeps its revision, and the noted change is proposed.
    ///
    /// The name is decided separately. After a program's rename, the record keeps the old name, so the rename is
    /// proposed. Otherwise the record gets the name on disk, so the plan moves the file to its name in the
    /// catalog.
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

    /// Returns whether replacing the file would destroy information. That is not the case for the recorded
    /// content, an empty file, a directory, or a symlink whose target is in a known revision.
    private boolean isWorthKeeping(Item item, IndexRecord base, RelativePath path) {
        return !item.content().equals(base.content())
                && switch (item.content()) {
                    case Content.File file -> file.sizeBytes() > 0;
                    case Content.Symlink link -> !isRevision(link, base.id(), path, item.stamp());
                    case Content.Directory() -> false;
                };
    }

    /// Makes a durable copy of content that matches no revision, and queues a record for the history of its path.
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

    private boolean isRevision(Content.Symlink link, EntryId id, RelativePath path, Stamp stamp) {
        return revisions(id, path, stamp).stream()
                .anyMatch(revision -> revision.state()
                        .filter(state -> state.content().equals(link))
                        .isPresent());
    }

    // --- revisions ---

    /// Returns the revision that the file contains, and verifies the match byte by byte if possible. Blocks.
    ///
    /// If this node does not have the content of a revision, [#revision] can match it only by size and mtime. A
    /// program's edit can have the same mtime, and would then be replaced without a copy. This method therefore
    /// fetches the content and compares again.
    ///
    /// If no peer delivers the content within 30 s, the match by mtime is accepted. The file is then replaced
    /// without a copy, although its bytes were not compared.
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

    /// Returns the first candidate revision that the file contains, either completely or torn. A torn file is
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
    /// If the power loss took the file's record, the entry is unknown. It may then be the entry that was moved
    /// away from this path since the last sync point, or the entry of a recent revision with the file's mtime.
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
        // A dropped or undone version never belonged to an entry, so this node never wrote it to the folder.
        revisions.removeIf(revision -> revision.what().isLoser());
        return revisions;
    }

    /// Returns whether the file is a torn copy of the content `whole`. If this node has that content, the bytes
    /// are compared, because two different files can have the same mtime. Otherwise size and mtime have to
    /// decide.
    private boolean isPart(FolderRoot root, RelativePath path, Stamp stamp, Content.File whole, Attributes agreed) {
        boolean isSameTime = stamp.sizeBytes() <= whole.sizeBytes() && stamp.mtimeNanos() == agreed.mtimeNanos();
        try (FileHandle file = root.openRead(path);
                OpenContent open = contents.open(whole.digest(), ContentCheck.NONE)) {
            // The local copy is not verified. It may even be this very file, if the power loss left its stat data
            // intact. A byte match therefore counts only if the mtime matches too, or if the copy's digest is
            // right.
            return open == null
                    ? isSameTime
                    : open.isTornIn(file) && (isSameTime || open.digest().equals(whole.digest()));
        } catch (IOException unreadable) {
            return false;
        }
    }
}
