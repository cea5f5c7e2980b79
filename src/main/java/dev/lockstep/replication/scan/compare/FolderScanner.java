package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LockFiles;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoredPaths;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.kind.Handling;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.scan.compare.FileReader.StableRead;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// Compares paths on disk with the folder index, and records the differences in the [Observation]. Only the
/// control loop uses this class, except for [#readLarge].
public final class FolderScanner {
    /// The maximum size of a file that [#compare] reads itself. Larger files need [#readLarge].
    private static final long PROMPT_BYTES_MAX = 1 << 20;
    /// If a file has changed within this time, a program may still be writing to it.
    private static final long SETTLE_NANOS = 200_000_000;

    private static final int LEFT_BEHIND_MAX = 1_000;
    /// The other names of a file with more hard links than this are checked only once for each change of the file.
    private static final int FEW_LINKS = 8;

    private static final int LINKED_MAX = 1024;

    private static final Content UNREAD = new Content.File(Digest.of(Bytes.EMPTY), 0);

    /// The deleted directories that [#leaveBehind] has kept. A directory that is missing here, for example after
    /// a restart, is replicated again as an empty directory.
    private final SequencedSet<RelativePath> leftBehind = new LinkedHashSet<>();

    private final FolderRoot root;
    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final FileReader reader;
    private final SmallContents contents;
    private final IgnoredPaths rules;
    private final StampProof proof;
    private final OpenFiles open;
    private final FileKinds kinds;
    private final PathProbe probe;
    private final DroppedBits droppedBits;
    private final ProposedFiles undecided;
    private final EchoChecks echoes;
    private final List<RelativePath> otherLinks = new ArrayList<>();

    private final Map<RelativePath, StableRead> readFiles = new HashMap<>();
    /// The recent states of files with many hard links whose other names have been checked.
    private final SequencedSet<Stamp> linked = new LinkedHashSet<>();
    /// The directories that have been found since the last call of [#begin].
    private final Map<RelativePath, Inode> directories = new HashMap<>();

    private boolean isAnsweringRequests;

    /// @param contents receives the bytes of small changed files
    public FolderScanner(ObservedFolder folder, SmallContents contents, StampProof proof, FileKinds kinds) {
        this.kinds = kinds;
        this.root = folder.root();
        this.index = folder.index();
        this.observation = folder.observation();
        this.owners = folder.owners();
        this.contents = contents;
        this.rules = folder.rules();
        this.reader = new FileReader(root, owners.xattrs(), SmallContents.EACH_BYTES_MAX);
        this.proof = proof;
        this.droppedBits = new DroppedBits(folder);
        this.open = new OpenFiles(root);
        this.undecided = folder.undecided();
        this.echoes = new EchoChecks(folder, proof);
        this.probe = new PathProbe(folder, this);
    }

    /// The reason why a path is compared.
    public enum Cause {
        EVENT,
        /// A file was renamed to the path. If the file matches its index record, the rename was made by this
        /// node itself.
        MOVED,
        /// A program wrote to the file. The write may have come just after this node wrote the file, and
        /// before the node recorded the stat data. Unchanged stat data is therefore trusted only if the node
        /// has read the file since writing it.
        WRITTEN,
        /// The path was found by listing a directory for which an inotify event arrived. No event named the
        /// path itself.
        LISTED,
        /// The path was found by a rescan rather than through an inotify event. A program may still be
        /// writing to a changed file.
        SCAN
    }

    public DroppedBits droppedBits() {
        return droppedBits;
    }

    public EchoChecks echoes() {
        return echoes;
    }

    public PathProbe probe() {
        return probe;
    }

    public FileKinds kinds() {
        return kinds;
    }

    public OpenFiles openFiles() {
        return open;
    }

    public DirectoryLister lister() {
        return new DirectoryLister(root, index, observation, owners, rules, proof, kinds.live());
    }

    /// Starts a round of comparisons. Within one round, each parent directory is checked only once.
    public void begin() {
        directories.clear();
        probe.begin();
        isAnsweringRequests = false;
    }

    /// Starts a round for the requests that arrive between two turns, unless it has started already.
    public void beginRequests() {
        if (!isAnsweringRequests) {
            begin();
            isAnsweringRequests = true;
        }
    }

    /// Compares one path with the folder index, and records any difference in the [Observation].
    ///
    /// @param path must not be the root
    /// @param mayGrow whether to accept the beginning of a large file that grows during the read, even if it
    ///     continues no known version. The peers verify the digest when they receive the file
    public ScanResult compare(RelativePath path, Cause cause, boolean mayGrow) {
        return guarded(() -> {
            DiskName diskName = diskName(path);
            if (diskName != null) {
                return compare(path, diskName, cause, mayGrow);
            }
            IndexRecord recorded = index.mayHaveLinks() ? index.at(path) : null;
            if (recorded != null) {
                compareRemainingLinks(Item.of(recorded), null);
            }
            // The parent directory is missing, so compare the parent instead, which marks its children as missing.
            ScanResult above = compare(path.parent(), cause, false);
            return above instanceof ScanResult.Unsettled || above instanceof ScanResult.Large
                    ? new ScanResult.BelowUnread(path.parent())
                    : above;
        });
    }

    /// Records that a file exists, but does not read the file, because a program is writing to it.
    ///
    /// @param isWritten false if the file was created but no write has been reported. Such a file counts as
    ///     incomplete only if it is empty and open.
    /// @return [ScanResult.Unsettled] if the file is new and incomplete, so that it does not have to be
    ///     replicated yet
    public ScanResult notice(RelativePath path, boolean isWritten) {
        return guarded(() -> {
            DiskName diskName = diskName(path);
            Stamp stamp = diskName == null ? null : root.stat(path);
            if (diskName == null
                    || stamp == null
                    || stamp.kind() != Kind.FILE
                    || isLeftOut(path, diskName, stamp)
                    || kinds.live().wholeOf(path).isPresent()) {
                return new ScanResult.Compared();
            }
            Inode inode = Inode.of(stamp, diskName);
            IndexRecord record = index.record(inode);
            Item before = observation.item(inode);
            if (before != null && !before.kind().isContentInFile()) {
                return new ScanResult.Compared();
            }
            boolean isEdited = record == null || !stamp.isUnchangedSince(record.stamp());
            // Do not overwrite the scan result of an earlier edit, because that edit may already be proposed.
            if (isEdited && !observation.isDiffering(inode)) {
                seeUnread(inode, diskName, stamp);
            }
            Item item = observation.item(inode);
            boolean isNew = record == null && index.at(diskName) == null && item != null && !item.isRead();
            boolean isKeptOpen = LockFiles.isOne(path.name(), UNREAD) || open.isRotated(path);
            return isNew && !isKeptOpen && (isWritten || (stamp.sizeBytes() == 0 && mayBeOpen(path, stamp)))
                    ? new ScanResult.Unsettled()
                    : new ScanResult.Compared();
        });
    }

    /// Returns whether a program may have a new file open. This method asks the kernel instead of waiting for a
    /// close event, because a new hard link never gets such an event.
    private boolean mayBeOpen(RelativePath path, Stamp stamp) {
        try (FileHandle file = root.openFound(path)) {
            return file.hasOpenWriters();
        } catch (FolderException unknown) {
            return stamp.links() == 1;
        }
    }

    private static ScanResult guarded(Io.Supplier<ScanResult> comparison) {
        try {
            return comparison.get();
        } catch (FolderException refused) {
            return switch (refused.errno()) {
                // The path was removed or replaced between two system calls.
                case NOT_FOUND, NOT_DIRECTORY, LOOP, NOT_REGULAR -> new ScanResult.Unsettled();
                case NAME_TOO_LONG -> new ScanResult.Unsupported(String.valueOf(refused.getMessage()));
                default -> new ScanResult.Unreadable(String.valueOf(refused.getMessage()));
            };
        } catch (IOException failed) {
            return new ScanResult.Unreadable(String.valueOf(failed.getMessage()));
        }
    }

    /// Returns the [DiskName] (parent inode and name) of the path, or null if the parent directory is missing.
    private @Nullable DiskName diskName(RelativePath path) throws IOException {
        Inode directory = directory(path.parent());
        return directory == null ? null : new DiskName(directory, path.name());
    }

    /// Returns the inode of the directory at the path, or null if the path is not a directory. This method avoids
    /// recursion, because a deep tree could overflow the stack.
    private @Nullable Inode directory(RelativePath path) throws IOException {
        Deque<RelativePath> unknown = new ArrayDeque<>();
        Inode inode = Inode.ROOT;
        for (RelativePath above = path; !above.isRoot(); above = above.parent()) {
            Inode known = directories.get(above);
            if (known != null) {
                inode = known;
                break;
            }
            unknown.push(above);
        }
        while (inode != null && !unknown.isEmpty()) {
            RelativePath next = unknown.pop();
            inode = enter(next, new DiskName(inode, next.name()));
        }
        return inode;
    }

    private @Nullable Inode enter(RelativePath path, DiskName diskName) throws IOException {
        Stamp stamp = stat(path, diskName);
        if (stamp == null || stamp.kind() != Kind.DIRECTORY || isLeftOut(path, diskName, stamp)) {
            return null;
        }
        Inode inode = Inode.of(stamp, diskName);
        Item there = observation.at(diskName);
        if (there == null || !there.inode().equals(inode)) {
            compareDirectory(path, inode, diskName, stamp);
        }
        directories.put(path, inode);
        return inode;
    }

    /// Returns the stat data of the path, or null if the path does not exist.
    ///
    /// @throws FolderException also if the path is the mount point of a disk that is not mounted, so that the
    ///     files of that disk are not treated as deleted
    private @Nullable Stamp stat(RelativePath path, DiskName diskName) throws IOException {
        Stamp found = root.stat(path);
        IndexRecord recorded = found == null ? index.at(diskName) : index.at(diskName, Inode.of(found, diskName));
        Item now = recorded == null ? null : observation.item(recorded.inode());
        boolean isMoved = now != null && !now.diskName().equals(diskName);
        return recorded == null || isMoved || !recorded.content().isDirectory()
                ? found
                : root.disks()
                        .check(
                                root,
                                path,
                                found,
                                recorded.stamp(),
                                diskName.directory().device(),
                                () -> index.holdsAny(recorded.inode()));
    }

    private ScanResult compare(RelativePath path, DiskName diskName, Cause cause, boolean mayGrow) throws IOException {
        Stamp stamp = stat(path, diskName);
        IndexRecord recorded = index.at(diskName);
        Item before = observation.at(diskName);
        if (before != null) {
            compareRemainingLinks(before, stamp);
        } else if (recorded != null) {
            compareRemainingLinks(Item.of(recorded), stamp);
        }
        if (stamp == null
                || stamp.kind() == Kind.SPECIAL
                || (stamp.kind() == Kind.FILE && kinds.live().wholeOf(path).isPresent())
                || isLeftOut(path, diskName, stamp)) {
            if (before != null) {
                observation.miss(before.inode());
            }
            if (stamp != null && stamp.kind() == Kind.SPECIAL) {
                return new ScanResult.Unsupported("not a regular file, directory or symlink");
            }
            return stamp != null || before == null ? new ScanResult.Compared() : new ScanResult.Gone(before.inode());
        }
        Inode inode = Inode.of(stamp, diskName);
        return switch (stamp.kind()) {
            case DIRECTORY -> {
                directories.put(path, inode);
                yield compareDirectory(path, inode, diskName, stamp);
            }
            case SYMLINK -> {
                see(inode, diskName, new Content.Symlink(root.readlink(path)), stamp);
                yield new ScanResult.Compared();
            }
            case FILE, SPECIAL -> kinds.capture(new ScannedFile(path, diskName, stamp, cause, mayGrow));
        };
    }

    private final class ScannedFile implements Handling.FoundFile {
        private final RelativePath path;
        private final DiskName diskName;
        private final Inode inode;
        private final Stamp stamp;
        private final Cause cause;
        private final boolean mayGrow;

        private ScannedFile(RelativePath path, DiskName diskName, Stamp stamp, Cause cause, boolean mayGrow) {
            this.path = path;
            this.diskName = diskName;
            this.inode = Inode.of(stamp, diskName);
            this.stamp = stamp;
            this.cause = cause;
            this.mayGrow = mayGrow;
        }

        @Override
        public RelativePath path() {
            return path;
        }

        @Override
        public Stamp stamp() {
            return stamp;
        }

        @Override
        public @Nullable IndexRecord record() {
            return index.record(inode);
        }

        @Override
        public boolean isWritten() {
            return open.isWritten(path);
        }

        @Override
        public Item unread() throws IOException {
            return FolderScanner.this.unread(inode, diskName, withLists(path, stamp));
        }

        @Override
        public ScanResult read() throws IOException {
            return compareFile(path, inode, diskName, stamp, cause, mayGrow);
        }
    }

    /// Returns whether the path is excluded from replication. That applies to a new ignored file, and to a new
    /// directory that contains only ignored files. An entry that is already replicated stays replicated, unless
    /// it is renamed to an ignored name.
    boolean isLeftOut(RelativePath path, DiskName diskName, Stamp stamp) throws IOException {
        if (!mayHoldOnlyIgnored(path) || index.at(diskName) != null) {
            return false;
        }
        boolean isDirectory = stamp.kind() == Kind.DIRECTORY;
        return rules.isIgnored(path, isDirectory) || (isDirectory && holdsOnlyIgnored(path));
    }

    /// Returns whether an ignored file exists at the path. No replicated entry can be written to such a path.
    public boolean isLeftOut(RelativePath path) {
        try {
            Stamp stamp = rules.isAny() && !path.isRoot() ? root.stat(path) : null;
            DiskName diskName = stamp == null ? null : diskName(path);
            return stamp != null && diskName != null && isLeftOut(path, diskName, stamp);
        } catch (IOException unreadable) {
            return false;
        }
    }

    /// Returns whether a directory that another node has deleted can stay on this disk without being replicated.
    /// That is the case if it contains only ignored files and special files, such as the socket of a running
    /// program.
    public boolean leaveBehind(RelativePath directory) throws IOException {
        if (leftBehind.size() == LEFT_BEHIND_MAX) {
            leftBehind.removeFirst();
        }
        leftBehind.add(directory);
        if (!holdsOnlyIgnored(directory)) {
            leftBehind.remove(directory);
        }
        return leftBehind.contains(directory);
    }

    private boolean mayHoldOnlyIgnored(RelativePath directory) {
        return rules.isAny() || leftBehind.contains(directory);
    }

    /// Returns whether a directory is not empty and contains only ignored files. Special files count as ignored
    /// in a directory that was left behind.
    public boolean holdsOnlyIgnored(RelativePath directory) throws IOException {
        if (!mayHoldOnlyIgnored(directory)) {
            return false;
        }
        AtomicBoolean isOnlyIgnored = new AtomicBoolean();
        root.forEachItem(directory, item -> {
            RelativePath path = item.isNameable() ? directory.child(item.name()) : null;
            Stamp stamp = path == null ? null : root.stat(path);
            boolean isDirectory = stamp != null && stamp.kind() == Kind.DIRECTORY;
            Optional<RelativePath> whole =
                    path == null ? Optional.empty() : kinds.live().wholeOf(path);
            boolean isLeftover =
                    whole.filter(one -> rules.isIgnored(one, false)).isPresent()
                            || (stamp != null
                                    && (stamp.kind() == Kind.SPECIAL || whole.isPresent())
                                    && leftBehind.contains(directory));
            isOnlyIgnored.set(path != null
                    && (isLeftover || rules.isIgnored(path, isDirectory) || (isDirectory && holdsOnlyIgnored(path))));
            return isOnlyIgnored.get();
        });
        return isOnlyIgnored.get();
    }

    /// Compares a directory with its index record. The directory's timestamps are ignored, because adding or
    /// removing a child changes them.
    private ScanResult compareDirectory(RelativePath path, Inode inode, DiskName diskName, Stamp found)
            throws IOException {
        IndexRecord record = index.record(inode);
        Stamp stamp = withLists(path, found);
        boolean isSame = record != null
                && record.stamp().lists() != null
                && !owners.xattrs().isIncomplete(record.stamp())
                && stamp.isSameInode(record.stamp())
                && stamp.isAllowedAs(record.stamp());
        see(inode, diskName, new Content.Directory(), record != null && isSame ? record.stamp() : stamp);
        droppedBits.scanned(inode);
        return new ScanResult.Compared();
    }

    /// Adds the access control lists and the extended attributes to stat data that lacks them.
    private Stamp withLists(RelativePath path, Stamp stamp) throws IOException {
        boolean isIncomplete = stamp.lists() == null || owners.xattrs().isIncomplete(stamp);
        return isIncomplete ? owners.xattrs().complete(root, path, stamp.with(null)) : stamp;
    }

    private ScanResult compareFile(
            RelativePath path, Inode inode, DiskName diskName, Stamp stamp, Cause cause, boolean mayGrow)
            throws IOException {
        IndexRecord record = index.record(inode);
        if (record != null && stamp.isUnchangedSince(record.stamp()) && !isKnownToDiffer(record)) {
            if (proof.isProof(record, stamp, cause) && !(cause == Cause.WRITTEN && root.isInMemory(path, stamp))) {
                seeUnchanged(path, record, diskName, stamp, cause);
                return new ScanResult.Compared();
            }
            if (proof.isChangedThisTick(stamp)) {
                return new ScanResult.Unsettled();
            }
        }
        Item known = observation.item(inode);
        boolean isKnown = known != null
                && known.isRead()
                && known.diskName().equals(diskName)
                && stamp.isUnchangedSince(known.stamp());
        if (known != null && isKnown && record == null && known.isSettled() && !known.isOpen()) {
            return new ScanResult.Compared();
        }
        if (!isKnown && isUnsettled(path, stamp, record, cause)) {
            seeUnread(inode, diskName, stamp);
            return new ScanResult.Unsettled();
        }
        StableRead read = readFiles.remove(path);
        if (read == null || !read.isValidAt(stamp)) {
            if (stamp.sizeBytes() > PROMPT_BYTES_MAX) {
                seeUnread(inode, diskName, stamp);
                boolean isRewritten = record == null ? index.at(diskName) != null : !stamp.isLongerThan(record.stamp());
                return new ScanResult.Large(
                        earlier(inode, diskName),
                        isRewritten,
                        Optional.of(stamp).filter(_ -> mayGrow));
            }
            read = reader.read(
                    new FileReader.Found(path, stamp, EditedBytes.UNUSED, mayGrow),
                    cause != Cause.WRITTEN && record != null,
                    earlier(inode, diskName));
        }
        if (read == null) {
            seeUnread(inode, diskName, stamp);
            return new ScanResult.Unsettled();
        }
        FailPoint.SCANNING_READ.pass();
        return seeRead(path, diskName, stamp, read, cause);
    }

    private ScanResult seeRead(RelativePath path, DiskName diskName, Stamp stamp, StableRead read, Cause cause)
            throws IOException {
        Inode inode = Inode.of(stamp, diskName);
        IndexRecord record = index.record(inode);
        Item known = observation.item(inode);
        Digest digest = read.content().digest();
        boolean isEdited = record == null || !record.content().equals(read.content());
        if (isEdited) {
            read.bytes().ifPresent(bytes -> contents.add(path, digest, bytes));
        }
        boolean isSuspected = (known != null && known.isOpen())
                || (record != null && (record.writer().isOpen() || (isEdited && cause == Cause.SCAN)));
        boolean isOpen = stamp.isLongerThan(read.stamp())
                || ((isEdited || isSuspected) && open.isOpen(path, stamp, isSuspected));
        see(new Item(
                inode,
                diskName,
                read.content(),
                attributes(inode, diskName, read.stamp()),
                read.stamp(),
                !proof.isChangedThisTick(stamp),
                true,
                isOpen,
                read.prefixes(),
                read.isGrown() ? FileKind.GROWING : record == null || isEdited ? FileKind.PLAIN : record.kind()));
        compareOtherNames(inode, read.stamp());
        compareUncommittedLinks(stamp.links() > 1 ? base(inode, diskName) : null, read.content(), stamp);
        return read.isGrown() || read.mayGrow()
                ? new ScanResult.Grown(inode, stamp.isLongerThan(read.stamp()), read.isGrown())
                : new ScanResult.Compared();
    }

    /// Returns whether an earlier read has shown that the file's content differs from its index record. This can
    /// be true even if the stat data matches the record, when a program and this node wrote to the file at the
    /// same time.
    private boolean isKnownToDiffer(IndexRecord record) {
        Item known = observation.isDiffering(record.inode()) ? observation.item(record.inode()) : null;
        return known != null && known.isRead() && !known.content().equals(record.content());
    }

    /// Records the scan result for a file whose content is known to match its index record.
    private void seeUnchanged(RelativePath path, IndexRecord record, DiskName diskName, Stamp stamp, Cause cause)
            throws IOException {
        Inode inode = record.inode();
        // A program may have changed the access control lists while this node was writing the file. Only an
        // inotify event reveals such a change, so read the lists again after an event.
        Stamp known = cause == Cause.EVENT && !record.isSettled() ? stamp : record.stamp();
        Stamp listed = withLists(path, known);
        boolean isOpen = record.writer().isOpen() && open.isOpen(path, stamp, true);
        see(new Item(
                inode,
                diskName,
                record.content(),
                attributes(inode, diskName, listed),
                listed,
                record.isSettled(),
                true,
                isOpen,
                Set.of(),
                record.kind()));
    }

    /// Returns the earlier versions of the file on which a new edit may be based.
    private Set<Content> earlier(Inode inode, DiskName diskName) {
        Set<Content> earlier = new HashSet<>();
        Optional<IndexRecord> base = Optional.ofNullable(base(inode, diskName));
        base.map(IndexRecord::content).ifPresent(earlier::add);
        base.flatMap(IndexRecord::intent).flatMap(IndexRecord.Intent::longer).ifPresent(earlier::add);
        undecided.content(inode).ifPresent(earlier::add);
        return earlier;
    }

    /// Returns the index record of the file. If the file has no record, returns the record of the file that
    /// previously had the same name.
    private @Nullable IndexRecord base(Inode inode, DiskName diskName) {
        IndexRecord record = index.record(inode);
        return record != null ? record : index.at(diskName);
    }

    /// Returns whether it is too early to read a changed file. That includes a file which a program has just
    /// truncated for its next save, and which the event of the previous save would find empty.
    private boolean isUnsettled(RelativePath path, Stamp stamp, @Nullable IndexRecord record, Cause cause) {
        boolean isTruncated =
                stamp.sizeBytes() == 0 && record != null && record.stamp().sizeBytes() > 0;
        return proof.isChangedWithin(stamp, settleNanos(cause, record == null, stamp.sizeBytes()))
                || (isTruncated && proof.isChangedWithin(stamp, SETTLE_NANOS) && mayBeOpen(path, stamp));
    }

    /// Returns how long a file must stay unchanged before it is read, or -1 if it can be read immediately. Only a
    /// file that was found by listing a directory has to wait, because a program may still be writing to it. A
    /// small file in a new directory does not wait, because such a file is usually complete.
    private static long settleNanos(Cause cause, boolean isNew, long sizeBytes) {
        return switch (cause) {
            case EVENT, MOVED, WRITTEN -> -1;
            case LISTED -> isNew && (sizeBytes == 0 || sizeBytes > SmallContents.EACH_BYTES_MAX) ? SETTLE_NANOS : -1;
            // A new file has to stay unchanged for longer. It may be an upload that began before the node
            // started and is stalled at the moment.
            case SCAN -> isNew ? 10 * SETTLE_NANOS : SETTLE_NANOS;
        };
    }

    /// Schedules a scan of the other hard links of a file. When a program writes to a file, or adds or removes a
    /// link, the other links get no inotify event.
    private void compareOtherNames(Inode inode, Stamp stamp) {
        if (stamp.links() > FEW_LINKS && !linked.add(stamp)) {
            return;
        }
        if (linked.size() > LINKED_MAX) {
            linked.removeFirst();
        }
        for (IndexRecord other : index.names(inode)) {
            Item item = other.inode().equals(inode) ? null : observation.item(other.inode());
            RelativePath path = item == null || item.stamp().isUnchangedSince(stamp) ? null : index.path(other);
            if (path != null) {
                otherLinks.add(path);
            }
        }
    }

    /// Schedules a scan of the other hard links of a file that has lost one of its names. A program may have
    /// written through that name just before, and the only event of that write leads to a path without the file.
    ///
    /// @param before the last known state of the file that had the name
    /// @param now the stat data of whatever has the name now; null if nothing has it
    private void compareRemainingLinks(Item before, @Nullable Stamp now) {
        if (before.inode().name() == 0
                || before.stamp().links() > FEW_LINKS
                || (now != null && now.isSameInode(before.stamp()))) {
            return;
        }
        for (IndexRecord other : index.names(before.inode())) {
            RelativePath path = index.path(other);
            Stamp stamp = path == null ? null : Io.orNull(() -> root.stat(path));
            if (path != null && stamp != null && stamp.isSameInode(before.stamp())) {
                open.lostLink(path);
                if (!stamp.isUnchangedSince(other.stamp())) {
                    otherLinks.add(path);
                }
            }
        }
    }

    /// Like [#compareOtherNames], for the links of an edited file that are not in the folder index yet.
    private void compareUncommittedLinks(@Nullable IndexRecord base, Content content, Stamp stamp) {
        if (base == null || !base.stamp().isSameInode(stamp) || base.content().equals(content)) {
            return;
        }
        for (Inode other : observation.differing()) {
            Item item = other.number() == stamp.inode() ? observation.item(other) : null;
            if (item != null && !item.stamp().isUnchangedSince(stamp)) {
                Optional.ofNullable(observation.path(item.diskName())).ifPresent(otherLinks::add);
            }
        }
    }

    /// Reports the other hard links of the files that were found changed since the last call.
    public void takeOtherLinks(Consumer<RelativePath> each) {
        otherLinks.forEach(each);
        otherLinks.clear();
    }

    private void seeUnread(Inode inode, DiskName diskName, Stamp stamp) {
        see(unread(inode, diskName, stamp));
    }

    private Item unread(Inode inode, DiskName diskName, Stamp stamp) {
        return new Item(
                inode,
                diskName,
                UNREAD,
                attributes(inode, diskName, stamp),
                stamp,
                false,
                false,
                false,
                Set.of(),
                FileKind.PLAIN);
    }

    /// Records the scan result for a directory or symlink.
    private void see(Inode inode, DiskName diskName, Content content, Stamp stamp) {
        see(new Item(
                inode,
                diskName,
                content,
                attributes(inode, diskName, stamp),
                stamp,
                true,
                true,
                false,
                Set.of(),
                FileKind.PLAIN));
    }

    private Attributes attributes(Inode inode, DiskName diskName, Stamp stamp) {
        IndexRecord base = base(inode, diskName);
        if (base == null) {
            Item directory = observation.item(diskName.directory());
            return directory == null
                    ? owners.attributesOf(stamp)
                    : owners.attributesBelow(stamp, directory.attributes(), directory.stamp());
        }
        Attributes seen = base.intent().isPresent() && base.inode().equals(inode)
                ? owners.attributesAfter(base.intent().get().attributes(), stamp, base.attributes(), base.stamp())
                : owners.attributesOf(stamp, base.attributes(), base.stamp());
        IndexRecord replaced = Owners.namesSubstitute(seen) ? index.at(diskName) : null;
        return replaced == null ? seen : owners.savedOver(seen, replaced.attributes());
    }

    private void see(Item item) {
        IndexRecord record = index.record(item.inode());
        observation.see(item);
        if (record != null) {
            owners.unset()
                    .compare(
                            record.attributes(), record.stamp(), item.diskName().name());
        }
    }

    /// Reads a file of any size. Can be called on any thread.
    ///
    /// @return null if the file changed during the read
    @Nullable
    StableRead readLarge(RelativePath path, ScanResult.Large file, LongFunction<EditedBytes> passed)
            throws IOException {
        Stamp now = root.stat(path);
        Stamp stamp = file.upTo()
                .filter(before -> now != null && now.isLongerThan(before))
                .orElse(now);
        return stamp == null || stamp.kind() != Kind.FILE
                ? null
                : reader.read(
                        new FileReader.Found(
                                path,
                                stamp,
                                passed.apply(stamp.sizeBytes()),
                                file.upTo().isPresent()),
                        true,
                        file.earlier());
    }

    /// Discards the scan result and the cached bytes of a file, if [Observation#unsee] allows it.
    public boolean unsee(RelativePath path, Item item) {
        boolean isDiscarded = observation.unsee(item);
        if (isDiscarded) {
            contents.forget(path);
        }
        return isDiscarded;
    }

    /// Stores the result of [#readLarge] for the next comparison of the path.
    void onRead(StableRead read, RelativePath path) {
        readFiles.put(path, read);
    }

    /// Returns true if the path has neither an unproposed change nor a pending proposal, according to the scans
    /// so far.
    public boolean isAsRecorded(RelativePath path) {
        try {
            DiskName diskName = diskName(path);
            Item item = diskName == null ? null : observation.at(diskName);
            IndexRecord record = diskName == null ? null : index.at(diskName);
            Inode inode = item != null ? item.inode() : record == null ? null : record.inode();
            return inode == null || (!observation.isDiffering(inode) && !undecided.contains(inode));
        } catch (IOException unreadable) {
            return false;
        }
    }

    /// Returns the scan result for a path, or null if the path does not exist. The path must have been compared
    /// since the last call of [#begin].
    public @Nullable Item observed(RelativePath path) {
        Inode directory = directoryAt(path.parent());
        return directory == null ? null : observation.at(new DiskName(directory, path.name()));
    }

    /// Returns the directory that was found at the path since [#begin], or null if none was found.
    public @Nullable Inode directoryAt(RelativePath path) {
        return path.isRoot() ? Inode.ROOT : directories.get(path);
    }
}
