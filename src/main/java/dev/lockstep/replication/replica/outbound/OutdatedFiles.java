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
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Distinguishes the outdated files on a disk that is older than the cluster from the edits that were made on it. A
/// file is outdated if the journal shows that the cluster had the same one, and has changed it or moved a directory
/// above it since the disk was current. If the journal is too short for that, the file counts as an edit of an unknown
/// base, and becomes a conflict copy. Owned by the control loop.
final class OutdatedFiles {
    private static final int LINES_AT_ONCE = 1000;
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Catalog catalog;

    private final NodeId self;
    private final Map<Long, FolderAge.Older> disks;
    /// Later commits were placed on the older disks as they are now.
    private final long untilIndex;
    /// Checksums of the files and directories that commits have changed since.
    private final SpillingSet<Long> superseded;
    /// Checksums of the files that are below directories which commits have moved since.
    private final SpillingSet<Long> carried;
    /// The directories whose files are still to be added to [#carried].
    private final SpillingSet<EntryId> unlisted;

    private @Nullable ListedUpTo listing;
    /// Entries whose next local change is an ordinary one.
    private final SpillingSet<EntryId> judged;
    private long readIndex;

    /// @param after the last name that was read; null for none
    private record ListedUpTo(EntryId directory, @Nullable Name after) {}

    /// @param disks by device; not empty
    OutdatedFiles(NodeId node, FolderTrees trees, Map<Long, FolderAge.Older> disks) {
        HeapBounds bounds = trees.observation().bounds();
        this.catalog = trees.catalog();

        this.self = node;
        this.disks = Map.copyOf(disks);
        this.untilIndex = trees.backlog().handledIndex();
        this.superseded = bounds.workspace().set(Codec.NUMBER, bounds.filesMax());
        this.carried = bounds.workspace().set(Codec.NUMBER, bounds.filesMax());
        this.unlisted = bounds.workspace().set(Codec.ENTRY, bounds.filesMax());
        this.judged = bounds.workspace().set(Codec.ENTRY, bounds.filesMax());
        this.readIndex = disks.values().stream()
                .mapToLong(FolderAge.Older::logIndex)
                .min()
                .orElseThrow();
    }

    /// Reads the next lines of the journal, and then the next files of the moved directories.
    ///
    /// @return whether all are read
    boolean read() {
        List<JournalLine> lines =
                catalog.read(view -> view.journal(Math.max(readIndex, view.oldestMoment()), LINES_AT_ONCE));
        for (JournalLine line : lines) {
            readIndex = line.logIndex();
            boolean isOfNow = line.logIndex() > untilIndex && line.by().node().equals(self);
            // A file that became ignored stays in the folder.
            if (!isOfNow && !line.what().isLoser() && line.what() != JournalLine.What.FORGOTTEN) {
                line.before()
                        .ifPresent(old -> superseded.add(
                                checksum(line.from().orElse(line.path()), old.content(), old.attributes())));
                if (line.from().isPresent() && line.entry().content().isDirectory()) {
                    superseded.add(movedAway(line.from().get()));
                    unlisted.add(line.entry().id());
                }
            }
        }
        return !JournalLine.isFull(lines, LINES_AT_ONCE) && listMovedDirectories();
    }

    /// @return whether all are listed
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
                    carried.add(checksum(RelativePath.ROOT.child(child.name()), child.content(), child.attributes()));
                }
            }
            read += children.size();
            listing = children.size() < LINES_AT_ONCE
                    ? null
                    : new ListedUpTo(next.directory(), children.getLast().name());
        }
        return listing == null && unlisted.isEmpty();
    }

    /// A file is known by its name, because directories above it may have been moved. Its time counts in whole seconds,
    /// which backups keep.
    private static long checksum(RelativePath path, Content content, Attributes attributes) {
        Checksum checksum = new Checksum().add(content);
        return content.isDirectory()
                ? checksum.add(path.toBytes()).value()
                : checksum.add(path.name().bytes())
                        .add(Math.floorDiv(attributes.mtimeNanos(), SECOND_NANOS))
                        .value();
    }

    private static long movedAway(RelativePath directory) {
        return new Checksum().add(directory.toBytes()).value();
    }

    /// The entries in a moved directory have no lines in the journal.
    private boolean isInMovedDirectory(RelativePath path) {
        for (RelativePath above = path.parent(); !above.isRoot(); above = above.parent()) {
            if (superseded.contains(movedAway(above))) {
                return true;
            }
        }
        return false;
    }

    /// The outdated changes of one proposal, and the new directories above them. A file below a directory without a
    /// record would count as moved there, and be new again. A directory with other files returns with these.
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

    /// Whether the change would only revert a commit that the disk lacks. Deletions all count so: nothing
    /// distinguishes them from files that the restore has taken.
    private boolean isOutdated(Step.ProposedChange proposed) {
        if (proposed.change().first() instanceof Change.Put put) {
            RelativePath path = put.entryPath().path();
            long checksum = checksum(path, put.content(), put.attributes());
            return disk(proposed.agreed().getFirst()) != null
                    && (put.entry().isEmpty() || hasNewerBase(proposed, put))
                    && (superseded.contains(checksum)
                            || ((put.content().isDirectory() || carried.contains(checksum))
                                    && isInMovedDirectory(path)));
        }
        boolean isDeletion = Outcomes.kind(proposed.change()) == ProposalRecord.Effect.DELETE;
        return proposed.agreed().stream()
                .anyMatch(record -> isDeletion ? isRecordedBefore(record) : isNewer(record, lastChange(record.id())));
    }

    private boolean isRecordedBefore(IndexRecord record) {
        FolderAge.Older disk = disk(record);
        return disk != null
                && disk.isRecorded()
                && record.revision().logIndex() <= untilIndex
                && !judged.contains(record.id());
    }

    private Revision lastChange(EntryId id) {
        Entry entry = catalog.<@Nullable Entry>read(view -> view.entry(id));
        return entry == null ? Revision.NONE : entry.changed();
    }

    /// If a directory above was moved away, the entry at the path is another one than the disk has had there.
    private boolean hasNewerBase(Step.ProposedChange proposed, Change.Put put) {
        IndexRecord record = proposed.agreed().getFirst();
        return isNewer(record, put.base())
                || (isRecordedBefore(record)
                        && isInMovedDirectory(put.entryPath().path()));
    }

    /// Whether the index may have recorded a commit for the file that its disk lacks.
    private boolean isNewer(IndexRecord record, Revision commit) {
        FolderAge.Older disk = disk(record);
        return disk != null && isRecordedBefore(record) && commit.logIndex() > disk.logIndex();
    }

    private FolderAge.@Nullable Older disk(IndexRecord record) {
        return disks.get(record.inode().device());
    }

    /// An edit of a file that the cluster has changed since does not overwrite that change.
    Step.ProposedChange withTrueBase(Step.ProposedChange proposed) {
        return proposed.change().first() instanceof Change.Put put
                        && put.entry().isPresent()
                        && hasNewerBase(proposed, put)
                ? new Step.ProposedChange(
                        new Change.Put(put.entryPath(), put.entry(), Revision.NONE, put.content(), put.attributes()),
                        proposed.agreed())
                : proposed;
    }

    /// The change is dropped. A file may be outdated in its name first, and then in its content.
    void dropped(Step.ProposedChange proposed) {
        if (proposed.change().first() instanceof Change.Put put) {
            put.entry().ifPresent(judged::add);
        }
    }

    /// Frees the space in the index.
    void close() {
        superseded.clear();
        carried.clear();
        unlisted.clear();
        judged.clear();
    }
}
