package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.recovery.FolderAge;
import dev.lockstep.replication.scan.observed.HeapBounds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Examines a disk that was restored to an older state, and distinguishes outdated files from real edits. Only
/// the control loop uses this class.
///
/// A file is outdated if the journal shows that the cluster once had the same file, and has since changed it or
/// moved one of its ancestors. If the journal does not reach back far enough, the history of each file shows the
/// same, except for changes of directories. A file that neither of them knows counts as an edit with an unknown
/// base, and becomes a conflict copy.
final class OutdatedFiles {
    private static final int LINES_AT_ONCE = 1000;
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Catalog catalog;

    private final NodeId self;
    private final Map<Long, FolderAge.Older> disks;
    /// The log index at which the node began to bring the outdated disks up to date. Later commits were written
    /// to those disks normally.
    private final long untilIndex;
    /// Checksums of the file and directory versions that the cluster has superseded since the disks were last up
    /// to date.
    private final SpillingSet<Long> superseded;
    /// Checksums of the same files by their names only, for files whose ancestors have been moved too.
    private final SpillingSet<Long> supersededNames;
    /// Checksums of the files whose directories the cluster has moved since the outdated disks were last up to
    /// date.
    private final SpillingSet<Long> carried;
    /// The moved directories that have not been listed yet. The checksums of their files still have to be added
    /// to [#carried].
    private final SpillingSet<EntryId> unlisted;

    private @Nullable ListedUpTo listing;
    /// The entries for which an outdated local file was already discarded. The next local change of such an entry
    /// is an ordinary edit.
    private final SpillingSet<EntryId> discarded;
    private long readIndex;

    /// The log index up to which all of the disks have every commit.
    private final long sinceIndex;
    /// The log index up to which journal records may be missing.
    private final long journalSince;
    /// The log index up to which the history has to be read.
    private final long historyUntil;
    /// The entries whose history has been read.
    private final SpillingSet<EntryId> traced;
    /// Checksums of the entries and contents that the history lists. It is null unless a disk is of unknown age.
    /// Such a disk may never have been replicated, so only those of its files are discarded that a user can
    /// restore.
    private final @Nullable SpillingSet<Long> restorable;

    private @Nullable HistoryRecord lastTraced;
    private boolean isHistoryRead;

    /// @param after the last name that was read from the directory; null if none was read yet
    private record ListedUpTo(EntryId directory, @Nullable Name after) {}

    /// @param disks the older disks by device number; must not be empty
    OutdatedFiles(NodeId node, FolderTrees trees, Map<Long, FolderAge.Older> disks) {
        HeapBounds bounds = trees.observation().bounds();
        this.catalog = trees.catalog();
        this.self = node;
        this.disks = Map.copyOf(disks);
        this.untilIndex = trees.backlog().handledIndex();
        this.superseded = bounds.workspace().set(Codec.NUMBER, bounds.filesMax());
        this.carried = bounds.workspace().set(Codec.NUMBER, bounds.filesMax());
        this.unlisted = bounds.workspace().set(Codec.ENTRY, bounds.filesMax());
        this.discarded = bounds.workspace().set(Codec.ENTRY, bounds.filesMax());
        this.supersededNames = bounds.workspace().set(Codec.NUMBER, bounds.filesMax());
        this.traced = bounds.workspace().set(Codec.ENTRY, bounds.filesMax());
        this.sinceIndex = disks.values().stream()
                .mapToLong(FolderAge.Older::logIndex)
                .min()
                .orElseThrow();
        this.readIndex = sinceIndex;
        this.journalSince = catalog.read(Catalog.View::journalSince);
        boolean isOfUnknownAge = disks.values().stream().anyMatch(disk -> !disk.isRecorded() && disk.logIndex() == 0);
        this.restorable = isOfUnknownAge ? bounds.workspace().set(Codec.NUMBER, bounds.filesMax()) : null;
        this.historyUntil = isOfUnknownAge ? catalog.appliedIndex() : journalSince;
        this.isHistoryRead = historyUntil <= sinceIndex;
    }

    /// Reads the next batch of history records, then of journal records, and finally of the files in the moved
    /// directories.
    ///
    /// @return whether everything has been read
    boolean read() {
        if (!readHistory()) {
            return false;
        }
        List<JournalLine> lines =
                catalog.read(view -> view.journal(Math.max(readIndex, view.oldestMoment()), LINES_AT_ONCE));
        for (JournalLine line : lines) {
            readIndex = line.logIndex();
            boolean isOfNow = line.logIndex() > untilIndex && line.by().node().equals(self);
            // A file that became ignored (`FORGOTTEN`) has to stay in the folder, so it is not outdated.
            if (!isOfNow && !line.what().isLoser() && line.what() != JournalLine.What.FORGOTTEN) {
                line.before()
                        .filter(this::mayBeDiscarded)
                        .ifPresent(
                                old -> addSuperseded(line.from().orElse(line.path()), old.content(), old.attributes()));
                if (line.from().isPresent() && line.entry().content().isDirectory()) {
                    superseded.add(movedAway(line.from().get()));
                    unlisted.add(line.entry().id());
                }
            }
        }
        return !JournalLine.isFull(lines, LINES_AT_ONCE) && listMovedDirectories();
    }

    private boolean mayBeDiscarded(Entry old) {
        if (restorable == null || old.content().isDirectory()) {
            return true;
        }
        Entry live = catalog.entry(old.id());
        return restorable.contains(checksum(old.id(), old.content()))
                || (live != null && live.content().equals(old.content()));
    }

    private void addSuperseded(RelativePath path, Content content, Attributes attributes) {
        superseded.add(checksum(path, content, attributes));
        if (!content.isDirectory()) {
            supersededNames.add(checksumByName(path.name(), content, attributes));
        }
    }

    /// Reads the next batch of the history, and adds the versions that were superseded before the journal begins.
    ///
    /// @return whether the history has been read
    private boolean readHistory() {
        for (int read = 0; read < LINES_AT_ONCE && !isHistoryRead; read++) {
            HistoryRecord after = lastTraced;
            List<HistoryRecord> next = catalog.read(
                    view -> after == null ? view.supersededSince(sinceIndex, 1) : view.superseded(after, 1));
            isHistoryRead = next.isEmpty() || supersededAt(next.getFirst()) > historyUntil;
            if (!isHistoryRead) {
                HistoryRecord version = next.getFirst();
                lastTraced = version;
                if (!version.isLoser() && !traced.contains(version.entry())) {
                    traced.add(version.entry());
                    read += catalog.read(view -> trace(view, version.entry()));
                }
            }
        }
        return isHistoryRead;
    }

    /// Adds the old versions of one entry. The records are visited newest first, because only a move or a
    /// deletion records the path that the versions before it had.
    ///
    /// @return the number of records that were read
    private int trace(Catalog.View view, EntryId id) {
        List<HistoryRecord> records = new ArrayList<>(view.oldVersions(id));
        Optional.ofNullable(view.entry(id)).flatMap(view::latest).ifPresent(records::add);
        RelativePath path = view.path(id);
        boolean isReleased = false;
        for (HistoryRecord record : records.reversed()) {
            boolean isMissed =
                    !record.isCurrent() && supersededAt(record) > sinceIndex && supersededAt(record) <= journalSince;
            if (isMissed && !isReleased && path != null && record.state().isPresent()) {
                HistoryRecord.State old = record.state().get();
                addSuperseded(path, old.content(), old.attributes());
            }
            if (restorable != null && record.state().isPresent()) {
                restorable.add(checksum(id, record.state().get().content()));
            }
            // A file that became ignored has to stay in the folder, so its last version is not outdated.
            isReleased = record.state().isEmpty() && view.isReleased(id);
            path = record.path().orElse(path);
        }
        return records.size();
    }

    private static long supersededAt(HistoryRecord record) {
        return record.superseded().orElseThrow().by().logIndex();
    }

    /// Adds the next batch of files below moved directories to [#carried].
    ///
    /// @return whether all moved directories have been listed
    private boolean listMovedDirectories() {
        for (int read = 0; read < LINES_AT_ONCE && (listing != null || !unlisted.isEmpty()); read++) {
            ListedUpTo next = listing != null
                    ? listing
                    : new ListedUpTo(unlisted.after(null, 1).getFirst(), null);
            unlisted.remove(next.directory());
            List<Entry> children = catalog.read(view -> view.children(next.directory(), next.after(), LINES_AT_ONCE));
            for (Entry child : children) {
                if (child.content().isDirectory()) {
                    unlisted.add(child.id());
                } else {
                    carried.add(checksumByName(child.name(), child.content(), child.attributes()));
                }
            }
            read += children.size();
            listing = children.size() < LINES_AT_ONCE
                    ? null
                    : new ListedUpTo(next.directory(), children.getLast().name());
        }
        return listing == null && unlisted.isEmpty();
    }

    /// Returns the checksum that identifies a version of a file or directory at a path. The mtime of a file is
    /// rounded down to whole seconds, because backups may not preserve more.
    private static long checksum(RelativePath path, Content content, Attributes attributes) {
        Checksum checksum = new Checksum().add(content).add(path.toBytes());
        return content.isDirectory()
                ? checksum.value()
                : checksum.add(Math.floorDiv(attributes.mtimeNanos(), SECOND_NANOS))
                        .value();
    }

    private static long checksum(EntryId id, Content content) {
        return new Checksum().add(content).add(id.value()).value();
    }

    private static long checksumByName(Name name, Content content, Attributes attributes) {
        return checksum(RelativePath.ROOT.child(name), content, attributes);
    }

    private static long movedAway(RelativePath directory) {
        return new Checksum().add(directory.toBytes()).value();
    }

    /// Returns whether a commit has moved an ancestor of the path. The journal has no records for the entries
    /// inside a moved directory.
    private boolean isInMovedDirectory(RelativePath path) {
        for (RelativePath above = path.parent(); !above.isRoot(); above = above.parent()) {
            if (superseded.contains(movedAway(above))) {
                return true;
            }
        }
        return false;
    }

    /// Returns the changes in a group that would only bring back outdated files. The result also includes the
    /// creation of the new directories that contain those files.
    ///
    /// The new directories have to be discarded too. Otherwise they would have no index record, and an outdated
    /// file inside them would look as if a user had moved it there. The file would then be proposed again. If
    /// such a directory also contains real edits, the directory is proposed again together with those edits.
    List<Step.ProposedChange> among(List<Step.ProposedChange> group) {
        Set<Inode> above = new HashSet<>();
        List<Step.ProposedChange> outdated = new ArrayList<>();
        for (Step.ProposedChange proposed : group.reversed()) {
            boolean isNew =
                    proposed.change() instanceof Change.Put put && put.entry().isEmpty();
            if (isOutdated(proposed)
                    || (isNew && above.contains(proposed.agreed().getFirst().inode()))) {
                outdated.add(proposed);
                proposed.agreed().stream()
                        .filter(_ -> isNew)
                        .forEach(file -> above.add(file.diskName().directory()));
            }
        }
        return outdated.reversed();
    }

    /// Returns whether a local change is only a result of the disk being outdated, and would revert a commit.
    /// This is assumed for every deletion, because a deleted file looks the same as a file that was not in the
    /// backup.
    private boolean isOutdated(Step.ProposedChange proposed) {
        if (proposed.change().first() instanceof Change.Put put) {
            return disk(proposed.agreed().getFirst()) != null
                    && (put.entry().isEmpty() || hasNewerBase(proposed, put))
                    && isFormerVersion(put);
        }
        boolean isDeletion = Outcomes.kind(proposed.change()) == ProposalRecord.Effect.DELETE;
        return proposed.agreed().stream()
                .anyMatch(record -> isDeletion ? isRecordedBefore(record) : isNewer(record, lastChange(record.id())));
    }

    /// Returns whether the cluster had this version at this path, and has changed or moved it since. A match by
    /// name is enough only if the directory was moved, or if the folder index knows the file. Otherwise the file
    /// may be a new copy in another directory, such as a file of a release that was unpacked from an archive.
    private boolean isFormerVersion(Change.Put put) {
        RelativePath path = put.entryPath().path();
        if (superseded.contains(checksum(path, put.content(), put.attributes()))) {
            return true;
        }
        if (put.content().isDirectory()) {
            return isInMovedDirectory(path);
        }
        long byName = checksumByName(path.name(), put.content(), put.attributes());
        return isInMovedDirectory(path)
                ? supersededNames.contains(byName) || carried.contains(byName)
                : supersededNames.contains(byName) && put.entry().isPresent();
    }

    private boolean isRecordedBefore(IndexRecord record) {
        FolderAge.Older disk = disk(record);
        return disk != null
                && disk.isRecorded()
                && record.revision().logIndex() <= untilIndex
                && !discarded.contains(record.id());
    }

    private Revision lastChange(EntryId id) {
        Entry entry = catalog.entry(id);
        return entry == null ? Revision.NONE : entry.changed();
    }

    /// Returns whether the base revision of an edit, according to the folder index, is newer than the version on
    /// the outdated disk. Also returns true if the cluster has moved a parent directory, because the path then
    /// belongs to a different catalog entry.
    private boolean hasNewerBase(Step.ProposedChange proposed, Change.Put put) {
        IndexRecord record = proposed.agreed().getFirst();
        return isNewer(record, put.base())
                || (isRecordedBefore(record)
                        && isInMovedDirectory(put.entryPath().path()));
    }

    /// Returns whether `commit` is missing from the outdated disk, although the folder index may list it as
    /// written.
    private boolean isNewer(IndexRecord record, Revision commit) {
        FolderAge.Older disk = disk(record);
        return disk != null && isRecordedBefore(record) && commit.logIndex() > disk.logIndex();
    }

    private FolderAge.@Nullable Older disk(IndexRecord record) {
        return disks.get(record.inode().device());
    }

    /// Clears the base revision of an edit if the cluster has changed the file since the disk was last up to
    /// date. The edit then becomes a conflict copy instead of overwriting the cluster's newer version.
    Step.ProposedChange withTrueBase(Step.ProposedChange proposed) {
        return proposed.change().first() instanceof Change.Put put
                        && put.entry().isPresent()
                        && hasNewerBase(proposed, put)
                ? new Step.ProposedChange(
                        new Change.Put(put.entryPath(), put.entry(), Revision.NONE, put.content(), put.attributes()),
                        proposed.agreed())
                : proposed;
    }

    /// Remembers that a file's outdated content was discarded, so that the file's next change is treated as a
    /// real edit. Does nothing if only an outdated name was discarded, because the content may turn out to be
    /// outdated too.
    void dropped(Step.ProposedChange proposed) {
        if (proposed.change().first() instanceof Change.Put put) {
            put.entry().ifPresent(discarded::add);
        }
    }

    /// Frees the temporary disk space that this object uses in the folder index.
    void close() {
        superseded.clear();
        supersededNames.clear();
        traced.clear();
        if (restorable != null) {
            restorable.clear();
        }
        carried.clear();
        unlisted.clear();
        discarded.clear();
    }
}
