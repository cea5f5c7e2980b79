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

/// Distinguishes the outdated files on a disk that is older than the cluster from the edits that were made on
/// that disk. Only the control loop uses this class.
///
/// A file is outdated if the journal shows that the cluster once had the same file, and has since changed it or
/// moved one of its ancestors. If the journal does not reach back far enough, the file counts as an edit with an
/// unknown base, and becomes a conflict copy.
final class OutdatedFiles {
    private static final int LINES_AT_ONCE = 1000;
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Catalog catalog;

    private final NodeId self;
    private final Map<Long, FolderAge.Older> disks;
    /// The log index at which the restore began. Later commits were written to the older disks in their current
    /// state.
    private final long untilIndex;
    /// The checksums of the files and directories that commits have changed since the disks were current.
    private final SpillingSet<Long> superseded;
    /// The checksums of the files below directories that commits have moved since the disks were current.
    private final SpillingSet<Long> carried;
    /// The directories whose files still have to be added to [#carried].
    private final SpillingSet<EntryId> unlisted;

    private @Nullable ListedUpTo listing;
    /// The entries whose outdated content was already discarded. Their next local change is an ordinary edit.
    private final SpillingSet<EntryId> discarded;
    private long readIndex;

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
        this.readIndex = disks.values().stream()
                .mapToLong(FolderAge.Older::logIndex)
                .min()
                .orElseThrow();
    }

    /// Reads the next batch of journal records. After the end of the journal, lists the next batch of files in
    /// the moved directories.
    ///
    /// @return whether everything has been read
    boolean read() {
        List<JournalLine> lines =
                catalog.read(view -> view.journal(Math.max(readIndex, view.oldestMoment()), LINES_AT_ONCE));
        for (JournalLine line : lines) {
            readIndex = line.logIndex();
            boolean isOfNow = line.logIndex() > untilIndex && line.by().node().equals(self);
            // A file that became ignored (`FORGOTTEN`) has to stay in the folder, so it is not outdated.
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

    /// Returns the checksum that identifies a version of a file or directory. A file is identified by its name
    /// rather than its path, because its ancestors may have been moved. Its mtime is rounded down to whole
    /// seconds, because backups may not preserve more.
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

    /// Returns the outdated changes in a group, together with the new directories that contain them.
    ///
    /// Those directories must be included. Otherwise the outdated file would be in a directory without a record,
    /// would count as moved there, and would be proposed as new again. If such a directory also has other files,
    /// it is proposed again with those files.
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

    /// Returns whether the change would only revert a commit that the disk lacks. Every deletion counts as
    /// outdated, because a file that a user deleted cannot be distinguished from a file that was not in the
    /// backup.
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
                && !discarded.contains(record.id());
    }

    private Revision lastChange(EntryId id) {
        Entry entry = catalog.<@Nullable Entry>read(view -> view.entry(id));
        return entry == null ? Revision.NONE : entry.changed();
    }

    /// Returns whether the base revision of an edit is newer than the version that the disk really had. This
    /// includes the case that an ancestor was moved away, so that the path now belongs to a different entry.
    private boolean hasNewerBase(Step.ProposedChange proposed, Change.Put put) {
        IndexRecord record = proposed.agreed().getFirst();
        return isNewer(record, put.base())
                || (isRecordedBefore(record)
                        && isInMovedDirectory(put.entryPath().path()));
    }

    /// Returns whether the folder index may have recorded a commit of the file that the older disk lacks.
    private boolean isNewer(IndexRecord record, Revision commit) {
        FolderAge.Older disk = disk(record);
        return disk != null && isRecordedBefore(record) && commit.logIndex() > disk.logIndex();
    }

    private FolderAge.@Nullable Older disk(IndexRecord record) {
        return disks.get(record.inode().device());
    }

    /// Clears the base revision of an edit if the cluster has changed the file since the disk was current. The
    /// edit then becomes a conflict copy instead of overwriting that change.
    Step.ProposedChange withTrueBase(Step.ProposedChange proposed) {
        return proposed.change().first() instanceof Change.Put put
                        && put.entry().isPresent()
                        && hasNewerBase(proposed, put)
                ? new Step.ProposedChange(
                        new Change.Put(put.entryPath(), put.entry(), Revision.NONE, put.content(), put.attributes()),
                        proposed.agreed())
                : proposed;
    }

    /// Notes that an outdated change was discarded. Only a change of content finishes the entry, because a file
    /// may first turn out to have an outdated name and then an outdated content.
    void dropped(Step.ProposedChange proposed) {
        if (proposed.change().first() instanceof Change.Put put) {
            put.entry().ifPresent(discarded::add);
        }
    }

    /// Frees the temporary space that the sets occupy in the folder index.
    void close() {
        superseded.clear();
        carried.clear();
        unlisted.clear();
        discarded.clear();
    }
}
