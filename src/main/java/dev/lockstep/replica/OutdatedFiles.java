package dev.lockstep.replica;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.JournalLine;
import dev.lockstep.index.Codec;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.index.Inode;
import dev.lockstep.index.ProposalRecord;
import dev.lockstep.index.SpillingSet;
import dev.lockstep.model.Attributes;
import dev.lockstep.model.Change;
import dev.lockstep.model.Checksum;
import dev.lockstep.model.Content;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.RelativePath;
import dev.lockstep.model.Revision;
import dev.lockstep.reconcile.Step;
import dev.lockstep.scan.HeapBounds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Distinguishes the outdated files on a disk that is older than the cluster from the edits that were made on it. A
/// file is outdated if the journal shows that the cluster had the same one, and has changed it since the disk was
/// current. If the journal is too short for that, the file counts as an edit of an unknown base, and becomes a
/// conflict copy. Owned by the control loop.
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
    /// Entries whose next local change is an ordinary one.
    private final SpillingSet<EntryId> judged;
    private long readIndex;

    /// @param disks by device; not empty
    OutdatedFiles(SharedState shared, Map<Long, FolderAge.Older> disks) {
        HeapBounds bounds = shared.observation().bounds();
        this.catalog = shared.stores().catalog();

        this.self = shared.cluster().node();
        this.disks = Map.copyOf(disks);
        this.untilIndex = shared.backlog().handledIndex();
        this.superseded = bounds.workspace().set(Codec.NUMBER, bounds.filesMax());
        this.judged = bounds.workspace().set(Codec.ENTRY, bounds.filesMax());
        this.readIndex = disks.values().stream()
                .mapToLong(FolderAge.Older::logIndex)
                .min()
                .orElseThrow();
    }

    /// Reads the next lines of the journal.
    ///
    /// @return whether all are read
    boolean read() {
        List<JournalLine> lines =
                catalog.read(view -> view.journal(Math.max(readIndex, view.journalSince()), LINES_AT_ONCE));
        for (JournalLine line : lines) {
            readIndex = line.logIndex();
            boolean isOfNow = line.logIndex() > untilIndex && line.by().node().equals(self);
            // A file that became ignored stays in the folder.
            if (!isOfNow && !line.what().isLoser() && line.what() != JournalLine.What.FORGOTTEN) {
                line.before()
                        .ifPresent(old -> superseded.add(
                                checksum(line.from().orElse(line.path()), old.content(), old.attributes())));
                line.from()
                        .filter(_ -> line.entry().content().isDirectory())
                        .ifPresent(from -> superseded.add(movedAway(from)));
            }
        }
        return !JournalLine.isFull(lines, LINES_AT_ONCE);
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
            return disk(proposed.agreed().getFirst()) != null
                    && (put.entry().isEmpty() || hasNewerBase(proposed, put))
                    && (superseded.contains(checksum(put.entryPath().path(), put.content(), put.attributes()))
                            || (put.content().isDirectory()
                                    && isInMovedDirectory(put.entryPath().path())));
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

    private boolean hasNewerBase(Step.ProposedChange proposed, Change.Put put) {
        return isNewer(proposed.agreed().getFirst(), put.base());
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
        judged.clear();
    }
}
