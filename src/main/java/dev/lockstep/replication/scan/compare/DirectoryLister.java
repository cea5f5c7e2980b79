package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoredPaths;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.kind.LiveFiles;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Finds the names in a directory that may differ from their index records.
public final class DirectoryLister {
    private final FolderRoot root;
    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final IgnoredPaths rules;
    private final StampProof proof;
    private final LiveFiles live;

    /// The names in a directory that have to be compared with the index.
    ///
    /// @param unnameable one example of a name in the directory that cannot be replicated; empty if there is none
    public record ListedNames(PendingNames names, Optional<Bytes> unnameable) {}

    DirectoryLister(
            FolderRoot root,
            FolderIndex index,
            Observation observation,
            Owners owners,
            IgnoredPaths rules,
            StampProof proof,
            LiveFiles live) {
        this.root = root;
        this.index = index;
        this.observation = observation;
        this.owners = owners;
        this.rules = rules;
        this.proof = proof;
        this.live = live;
    }

    public Observation observation() {
        return observation;
    }

    /// Signals that a directory is too large to be listed in the control loop.
    public static final class TooLarge extends RuntimeException {
        private TooLarge() {
            super(null, null, false, false);
        }
    }

    /// Lists a directory, but omits each file whose stat data proves that the file is unchanged. Files that an
    /// earlier scan found missing are always included. Can be called on any thread.
    ///
    /// @param isInLoop whether to throw [TooLarge] instead of spending a long time on a large directory
    /// @throws IOException if the directory cannot be listed. The caller must not treat the directory's files as
    ///     missing.
    public ListedNames list(RelativePath path, Inode directory, boolean isInLoop) throws IOException {
        OneListing listing = new OneListing(this, path, directory, isInLoop);
        try {
            return listing.read();
        } catch (IOException | TooLarge failed) {
            listing.names.clear();
            throw failed;
        }
    }

    /// The listing of one directory. The index records of a small directory are loaded in advance. The records of
    /// a large directory are looked up name by name.
    private static final class OneListing {
        private final DirectoryLister lister;
        private final RelativePath path;
        private final Inode directory;
        private final boolean isInLoop;
        private final int smallMax;
        private final PendingNames names;
        /// For a small directory, the index records whose names have not been found on disk yet.
        private final Map<Name, IndexRecord> unseen = new HashMap<>();

        private boolean isLarge;
        /// Detects deleted files in a large directory without keeping all names in memory. The value starts
        /// as the sum of the hashes of all indexed names. The hash of each indexed name that is found on disk
        /// is subtracted, so 0 means that no name is missing.
        private long unseenSum;

        private long items;
        private Optional<Bytes> unnameable = Optional.empty();

        private OneListing(DirectoryLister lister, RelativePath path, Inode directory, boolean isInLoop) {
            this.lister = lister;
            this.path = path;
            this.directory = directory;
            this.isInLoop = isInLoop;
            this.smallMax = lister.observation.bounds().filesMax() / 2;
            this.names = new PendingNames(lister.observation.bounds());
        }

        private ListedNames read() throws IOException {
            readRecords();
            try {
                lister.root.look(path, this::take);
            } catch (FolderException refused) {
                // If the directory no longer exists, the code below reports all its indexed files as missing.
                refused.rethrowUnless(Errno.NOT_FOUND, Errno.NOT_DIRECTORY, Errno.LOOP);
            }
            unseen.keySet().forEach(names::addOther);
            if (unseenSum != 0) {
                addGone();
            }
            return new ListedNames(names, unnameable);
        }

        private void readRecords() {
            lister.index.below(directory, record -> {
                // If two index records have the same name, one file has replaced the other, so the name has to be
                // compared.
                if (unseen.put(record.diskName().name(), record) != null) {
                    names.addOther(record.diskName().name());
                }
                return unseen.size() <= smallMax;
            });
            isLarge = unseen.size() > smallMax;
            if (isLarge && isInLoop) {
                throw new TooLarge();
            }
            if (isLarge) {
                unseen.clear();
                lister.index.namesBelow(directory, name -> unseenSum += hash(name));
            }
        }

        private void take(DirectoryItem item, @Nullable Stamp stamp) {
            if (isInLoop && ++items > smallMax) {
                throw new TooLarge();
            }
            if (!item.isNameable()) {
                unnameable = Optional.of(item.rawName());
                return;
            }
            Name name = item.name();
            IndexRecord record = takeRecord(name);
            boolean mayBePart = lister.live.listed(path, name);
            if (item.kind() == Kind.DIRECTORY || (stamp != null && stamp.kind() == Kind.DIRECTORY)) {
                names.addDirectory(name);
            } else if (record != null && (mayBePart || !record.kind().isContentInFile())) {
                names.addOther(name);
            } else if (mayBePart || lister.mayDiffer(path.child(name), record, stamp)) {
                if (stamp != null && lister.isNewOrInPlace(stamp, new DiskName(directory, name))) {
                    names.addFile(name, Completion.listed(stamp.ctimeNanos(), path.depth() + 1, stamp.inode()));
                } else {
                    names.addOther(name);
                }
            }
        }

        private @Nullable IndexRecord takeRecord(Name name) {
            if (!isLarge) {
                return unseen.remove(name);
            }
            IndexRecord record = lister.index.storedAt(new DiskName(directory, name));
            unseenSum -= record == null ? 0 : hash(name);
            return record;
        }

        private void addGone() throws IOException {
            try (var _ = lister.root.stay()) {
                for (Cursor<IndexRecord> records = lister.index.children(directory); records.hasNext(); ) {
                    Name name = records.next().diskName().name();
                    if (lister.root.stat(path.child(name)) == null) {
                        names.addOther(name);
                    }
                }
            }
        }

        private static long hash(Name name) {
            return Digest.of(name.bytes()).bytes().buffer().getLong();
        }
    }

    private boolean mayDiffer(RelativePath path, @Nullable IndexRecord record, @Nullable Stamp stamp) {
        return record == null
                ? !rules.isIgnored(path, false)
                : stamp == null
                        || observation.isMissing(record.inode())
                        || !isSame(record, stamp)
                        || owners.xattrs().isIncomplete(record.stamp())
                        || owners.mayMissLists(root, path, record.stamp());
    }

    private boolean isNewOrInPlace(Stamp stamp, DiskName diskName) {
        IndexRecord own = stamp.kind() == Kind.FILE ? index.record(Inode.of(stamp, diskName)) : null;
        return stamp.kind() == Kind.FILE && (own == null || own.diskName().equals(diskName));
    }

    private boolean isSame(IndexRecord record, Stamp stamp) {
        boolean isSame = stamp.isUnchangedSince(record.stamp())
                && Inode.of(stamp, record.diskName()).equals(record.inode())
                && record.intent().isEmpty()
                && !record.writer().isOpen()
                && proof.isProof(record, stamp, Cause.SCAN);
        if (isSame) {
            owners.unset()
                    .compare(
                            record.attributes(),
                            record.stamp(),
                            record.diskName().name());
        }
        return isSame;
    }

    /// Adjusts the result of a directory listing. Adds the names that earlier scans found to differ from the
    /// folder index. Removes the new files that were already read and have not changed since.
    public PendingNames toCompare(PendingNames names, Inode directory) {
        for (Inode inode : observation.differingIn(directory)) {
            Item item = observation.item(inode);
            Completion listed =
                    item == null ? null : names.closing(item.diskName().name());
            if (item != null && listed == null) {
                names.addOther(item.diskName().name());
            } else if (item != null && listed != null && isReadAs(item, listed)) {
                names.removeFile(item.diskName().name());
            }
        }
        return names;
    }

    private boolean isReadAs(Item known, Completion listed) {
        return known.isRead()
                && known.isSettled()
                && !known.isOpen()
                && known.stamp().ctimeNanos() == listed.timeNanos()
                && known.stamp().inode() == listed.number()
                && index.record(known.inode()) == null;
    }
}
