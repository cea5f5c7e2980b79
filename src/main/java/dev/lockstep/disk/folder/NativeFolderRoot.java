package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.ReadOnlyDirectories.Directory;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.OpenFlags;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.ScratchPool;
import dev.lockstep.disk.linux.SystemCall;
import dev.lockstep.replication.watch.RecentPaths.Look;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A folder on Linux. Every operation uses openat2(2) to resolve the parent of its path from the open descriptor,
/// without leaving the folder or following symlinks. On older kernels, it resolves one path component at a time.
///
/// While a call waits for the disk, it blocks its platform thread or the carrier of its virtual thread. Use a
/// platform thread for syncs and large copies.
public final class NativeFolderRoot implements FolderRoot {
    private static final int REMOVE_DIRECTORY = 0x200;
    private static final int WORKING_DIRECTORY = -100;
    private static final int PERMISSION_BITS = 0777;
    private static final long XFS = 0x58465342L;
    private static final long F2FS = 0xF2F52010L;
    private static final long EXT4 = 0xEF53L;
    /// The blocks that ext4 counts as free, but does not even give to root. See `reserved_clusters` in the
    /// kernel's ext4 documentation.
    private static final long EXT4_OWN_BLOCKS_MAX = 4096;
    private static final long TMPFS = 0x01021994L;
    private static final long RAMFS = 0x858458f6L;

    private final Path location;
    private final ScratchPool scratches;
    private final Descriptor descriptor;
    private final Descent descent;
    private final DiskNumbers numbers;
    private final MountedDisks disks;
    private final int user;
    private final int group;
    private final Map<Thread, OpenDirectories> kept = new ConcurrentHashMap<>();
    /// Null until [#isInMemory] has examined the root's own file system.
    private volatile @Nullable Boolean isRootInMemory;

    private NativeFolderRoot(
            Path location, ScratchPool scratches, Descriptor descriptor, Descent descent, DiskNumbers numbers) {
        this.location = location;
        this.scratches = scratches;
        this.descriptor = descriptor;
        this.descent = descent;
        this.numbers = numbers;
        this.user = (int) descriptor.call(SystemCall.GETEUID, 0, 0, 0);
        this.group = (int) descriptor.call(SystemCall.GETEGID, 0, 0, 0);
        this.disks = MountedDisks.below(location, numbers);
    }

    /// Opens an existing directory. Symlinks in the path `dir` are resolved only once, during this call.
    ///
    /// @throws FolderException [Errno#NOT_FOUND], [Errno#NOT_DIRECTORY], [Errno#PERMISSION]
    public static NativeFolderRoot open(Path dir) throws FolderException {
        return open(dir, true);
    }

    /// @param isKernelWalking false to force the fallback for kernels without openat2(2)
    static NativeFolderRoot open(Path dir, boolean isKernelWalking) throws FolderException {
        ScratchPool scratches = new ScratchPool();
        Scratch scratch = scratches.take();
        int flags = OpenFlags.DIRECTORY | OpenFlags.CLOSE_ON_EXEC;
        long path = scratch.put(PathBytes.of(dir.toAbsolutePath()));
        int number = NativeCalls.openat(scratch, WORKING_DIRECTORY, path, flags, 0);
        if (number < 0) {
            throw FolderException.of(-number, "open folder", dir);
        }
        Descent descent = isKernelWalking ? Descent.on(scratch, number) : Descent.componentWise();
        require(Statx.readOpen(scratch, number), "stat", dir);
        DiskNumbers numbers = new DiskNumbers(new Statx(scratch));
        scratches.give(scratch);
        Descriptor descriptor = new Descriptor(number, dir, scratches);
        return new NativeFolderRoot(dir, scratches, descriptor, descent, numbers);
    }

    @Override
    public Path location() {
        return location;
    }

    @Override
    public boolean isInPlace() throws IOException {
        Stamp own = deviceStamp();
        Bytes path = PathBytes.of(location.toAbsolutePath());
        return descriptor.use((scratch, _) -> Statx.readTarget(scratch, WORKING_DIRECTORY, scratch.put(path)) >= 0
                && new Statx(scratch).stamp().isSameInode(own));
    }

    long uniqueMount() throws FolderException {
        return Statx.of(descriptor).uniqueMount();
    }

    /// Returns the stat data of the root, with the kernel's device number instead of Lockstep's stable disk
    /// number.
    private Stamp deviceStamp() throws FolderException {
        return Statx.of(descriptor).stamp();
    }

    @Override
    public MountedDisks disks() {
        return disks;
    }

    @Override
    public @Nullable Bytes marker() throws FolderException {
        return descriptor.<@Nullable Bytes, FolderException>use(
                (scratch, root) -> OwnAttribute.MARKER.read(scratch, root, location));
    }

    @Override
    public void setMarker(Bytes text) throws FolderException {
        descriptor.use((scratch, root) -> OwnAttribute.MARKER.write(scratch, root, text, location));
        fsyncDirectory(RelativePath.ROOT);
    }

    @Override
    public @Nullable Bytes ageNote(RelativePath directory) throws FolderException {
        if (directory.isRoot()) {
            return descriptor.<@Nullable Bytes, FolderException>use(
                    (scratch, root) -> OwnAttribute.AGE.read(scratch, root, location));
        }
        try (DirectoryHandle top = openDirectory(directory)) {
            return descriptor.<@Nullable Bytes, FolderException>use((scratch, _) ->
                    OwnAttribute.AGE.read(scratch, top.descriptor().held(), location));
        }
    }

    @Override
    public void setAgeNote(RelativePath directory, Bytes text) throws FolderException {
        try (DirectoryHandle top = openDirectory(directory)) {
            descriptor.use((scratch, _) ->
                    OwnAttribute.AGE.write(scratch, top.descriptor().held(), text, location));
        }
    }

    @Override
    public DirectoryCacheScope stay() {
        OpenDirectories open = new OpenDirectories(scratches);
        kept.put(Thread.currentThread(), open);
        return () -> {
            kept.remove(Thread.currentThread(), open);
            open.close();
        };
    }

    // --- reading ---

    @Override
    public @Nullable Stamp stat(RelativePath path) throws FolderException {
        return descriptor.<@Nullable Stamp, FolderException>use((scratch, root) -> {
            int result = path.isRoot()
                    ? Statx.readOpen(scratch, root)
                    : (int) atParent(scratch, path, parent -> Statx.read(scratch, parent, scratch.put(path.name())));
            if (result >= 0) {
                Statx statx = new Statx(scratch);
                if (numbers.isNew(statx)) {
                    numbers.add(statx, fileSystemId(path));
                }
                return numbers.stamp(statx);
            }
            if (isAbsence(Errno.of(-result))) {
                return null;
            }
            throw FolderException.of(-result, "stat", path);
        });
    }

    /// Returns the id of the file system that contains a directory. Returns 0 if the file system just reports its
    /// device number as the id.
    private long fileSystemId(RelativePath path) throws FolderException {
        return opened("open", path, (scratch, place) -> {
            MemorySegment statfs = scratch.struct();
            require(
                    NativeCalls.call(scratch, SystemCall.FSTATFS, place, statfs.address()),
                    "identify file system of",
                    path);
            long type = statfs.get(ValueLayout.JAVA_LONG, 0);
            return type == XFS || type == F2FS ? 0 : statfs.get(ValueLayout.JAVA_LONG, 56);
        });
    }

    @Override
    public Stamp withLists(RelativePath path, Stamp stamp) throws FolderException {
        if (stamp.kind() != Kind.FILE && stamp.kind() != Kind.DIRECTORY) {
            return stamp;
        }
        return descriptor.use((scratch, _) -> {
            AclAttributes.Call get =
                    (name, value, size) -> attributeCall(scratch, path).on(SystemCall.LGETXATTR, name, value, size);
            return stamp.having(AclAttributes.read(scratch, stamp.kind(), get, path));
        });
    }

    @Override
    public @Nullable LocalAttributes localAttributes(RelativePath path) throws FolderException {
        return descriptor.<@Nullable LocalAttributes, FolderException>use((scratch, _) -> LocalAttributes.read(
                scratch, SystemCall.LLISTXATTR, SystemCall.LGETXATTR, attributeCall(scratch, path)));
    }

    private LocalAttributes.Call attributeCall(Scratch scratch, RelativePath path) {
        return (get, name, value, size) -> atParent(
                scratch,
                path,
                parent -> NativeCalls.call(scratch, get, scratch.putBelow(parent, path.name()), name, value, size));
    }

    @Override
    public LocalAttributes inheritedAttributes(RelativePath path) throws FolderException {
        return descriptor.use((scratch, _) -> {
            LocalAttributes.Call call = (get, name, value, size) -> atParent(
                    scratch,
                    path,
                    parent -> NativeCalls.call(scratch, get, scratch.putDescriptor(parent), name, value, size));
            return Objects.requireNonNullElse(LocalAttributes.readLabel(scratch, call), LocalAttributes.NONE);
        });
    }

    static boolean isAbsence(Errno errno) {
        return errno == Errno.NOT_FOUND || errno == Errno.NOT_DIRECTORY || errno == Errno.LOOP;
    }

    @Override
    public List<DirectoryItem> list(RelativePath directory) throws FolderException {
        try (DirectoryHandle handle = openDirectory(directory)) {
            return handle.list();
        }
    }

    @Override
    public void forEachItem(RelativePath directory, ItemVisitor visitor) throws IOException {
        try (DirectoryHandle handle = openDirectory(directory)) {
            List<DirectoryItem> items = new ArrayList<>();
            while (handle.readNext(items)) {
                for (DirectoryItem item : items) {
                    if (!visitor.visit(item)) {
                        return;
                    }
                }
                items.clear();
            }
        }
    }

    @Override
    public void look(RelativePath directory, Look look) throws FolderException {
        try (DirectoryHandle handle = openDirectory(directory)) {
            handle.look(look);
        }
    }

    public DirectoryHandle openDirectory(RelativePath directory) throws FolderException {
        return descriptor.use((scratch, _) -> {
            int number = open(scratch, directory, OpenFlags.READ_DIRECTORY, 0);
            require(number, "open directory", directory);
            return new DirectoryHandle(directory, new Descriptor(number, directory, scratches), numbers);
        });
    }

    @Override
    public Bytes readlink(RelativePath path) throws FolderException {
        return descriptor.use((scratch, _) -> {
            MemorySegment target = scratch.io();
            long size = atParent(
                    scratch,
                    path,
                    parent -> NativeCalls.call(
                            scratch,
                            SystemCall.READLINKAT,
                            parent,
                            scratch.put(path.name()),
                            target.address(),
                            Scratch.PATH_BYTES_MAX));
            require(size, "read symlink", path);
            return Bytes.wrap(target.asSlice(0, size).toArray(ValueLayout.JAVA_BYTE));
        });
    }

    @Override
    public Set<Long> lockedInodes() throws IOException {
        return KernelLocks.inodeNumbers();
    }

    @Override
    public FreeSpace freeSpace() throws FolderException {
        return descriptor.use((scratch, root) -> {
            MemorySegment statfs = scratch.struct();
            require(
                    NativeCalls.call(scratch, SystemCall.FSTATFS, root, statfs.address()),
                    "read free space of",
                    RelativePath.ROOT);
            long blockBytes = statfs.get(ValueLayout.JAVA_LONG, 72);
            long blocks = statfs.get(ValueLayout.JAVA_LONG, 16);
            long available = statfs.get(ValueLayout.JAVA_LONG, 32);
            long ofRoot = user == 0 && statfs.get(ValueLayout.JAVA_LONG, 0) == EXT4
                    ? statfs.get(ValueLayout.JAVA_LONG, 24) - EXT4_OWN_BLOCKS_MAX
                    : 0;
            return new FreeSpace(
                    blocks * blockBytes,
                    available * blockBytes,
                    statfs.get(ValueLayout.JAVA_LONG, 48),
                    statfs.get(ValueLayout.JAVA_LONG, 40),
                    Math.max(available, ofRoot) * blockBytes);
        });
    }

    @Override
    public boolean isInMemory(RelativePath path, Stamp stamp) throws FolderException {
        if (stamp.device() != 0) {
            return isInMemory(path);
        }
        Boolean known = isRootInMemory;
        if (known == null) {
            known = isInMemory(RelativePath.ROOT);
            isRootInMemory = known;
        }
        return known;
    }

    private boolean isInMemory(RelativePath path) throws FolderException {
        return opened("open", path, (scratch, place) -> {
            MemorySegment statfs = scratch.struct();
            require(
                    NativeCalls.call(scratch, SystemCall.FSTATFS, place, statfs.address()),
                    "identify file system of",
                    path);
            long type = statfs.get(ValueLayout.JAVA_LONG, 0);
            return type == TMPFS || type == RAMFS;
        });
    }

    // --- files ---

    @Override
    public NativeFileHandle openRead(RelativePath path) throws FolderException {
        return openRegular(path, 0);
    }

    @Override
    public FileHandle openFound(RelativePath path) throws FolderException {
        return openDirectly(path, 0);
    }

    private FileHandle openDirectly(RelativePath path, int access) throws FolderException {
        return descriptor.use((scratch, _) -> {
            int flags = access | OpenFlags.NO_FOLLOW | OpenFlags.NO_TERMINAL;
            long number = atParent(
                    scratch, path, parent -> NativeFileHandle.open(scratch, parent, scratch.put(path.name()), flags));
            return handle(path, number, access);
        });
    }

    /// @param opened a descriptor, or a negated errno
    private NativeFileHandle handle(RelativePath path, long opened, int access) throws FolderException {
        Descriptor file = new Descriptor((int) require(opened, "open", path), path, scratches);
        return new NativeFileHandle(path, file, numbers, access != 0);
    }

    @Override
    public FileHandle openAppend(RelativePath path) throws FolderException {
        return openRegular(path, OpenFlags.READ_WRITE | OpenFlags.APPEND);
    }

    @Override
    public FileHandle openWrite(RelativePath path) throws FolderException {
        return openDirectly(path, OpenFlags.READ_WRITE);
    }

    private NativeFileHandle openRegular(RelativePath path, int access) throws FolderException {
        return opened("open", path, (scratch, place) -> {
            requireRegular(scratch, place, path);
            return handle(path, NativeFileHandle.reopen(scratch, place, access), access);
        });
    }

    private static void requireRegular(Scratch scratch, int place, RelativePath path) throws FolderException {
        require(Statx.readOpen(scratch, place), "stat", path);
        switch (new Statx(scratch).stamp().kind()) {
            case FILE -> {}
            case DIRECTORY -> throw FolderException.of(Errno.IS_DIRECTORY, "open", path);
            case SYMLINK -> throw FolderException.of(Errno.LOOP, "open", path);
            case SPECIAL -> throw FolderException.of(Errno.NOT_REGULAR, "open", path);
        }
    }

    @Override
    public NativeFileHandle createExclusive(RelativePath path, int mode) throws FolderException {
        requirePermissionBits(mode);
        requireNamed(path);
        int flags = OpenFlags.READ_WRITE
                | OpenFlags.CREATE
                | OpenFlags.EXCLUSIVE
                | OpenFlags.NO_FOLLOW
                | OpenFlags.CLOSE_ON_EXEC;
        return descriptor.use((scratch, _) -> {
            int number = open(scratch, path, flags, 0600);
            require(number, "create", path);
            Descriptor file = new Descriptor(number, path, scratches);
            long done = mode == 0600 ? 0 : NativeCalls.call(scratch, SystemCall.FCHMOD, number, mode);
            if (done < 0) {
                file.close();
            }
            require(done, "set mode of", path);
            return new NativeFileHandle(path, file, numbers, true);
        });
    }

    // --- names ---

    @Override
    public void mkdir(RelativePath path, int mode) throws FolderException {
        requirePermissionBits(mode);
        act("make directory", SystemCall.MKDIRAT, path, mode);
        // The umask may have removed bits.
        if (mode != (mode & 0700)) {
            chmod(path, mode);
        }
    }

    @Override
    public void rmdir(RelativePath path) throws FolderException {
        renamed(path);
        act("remove directory", SystemCall.UNLINKAT, path, REMOVE_DIRECTORY);
    }

    @Override
    public void unlink(RelativePath path) throws FolderException {
        act("remove", SystemCall.UNLINKAT, path, 0);
    }

    @Override
    public void symlink(Bytes target, RelativePath path) throws FolderException {
        requireLinkTarget(target);
        act(
                "make symlink",
                path,
                (scratch, parent) -> NativeCalls.call(
                        scratch, SystemCall.SYMLINKAT, scratch.putSecond(target), parent, scratch.put(path.name()), 0));
    }

    @Override
    public void rename(RelativePath source, FolderRoot to, RelativePath target, RenameMode mode)
            throws FolderException {
        NativeFolderRoot other = nativeRoot(to);
        // Moving a directory changes its `..` entry, so the moved directory itself must also be writable.
        ReadOnlyDirectories.pass(
                () -> actOnTwo("rename", SystemCall.RENAMEAT2, source, other, target, mode.flags()),
                () -> List.of(
                        Directory.above(this, source),
                        Directory.above(other, target),
                        new Directory(this, source, other, target),
                        new Directory(other, target, this, source)));
        renamed(source);
        other.renamed(target);
    }

    /// Closes the calling thread's cached directory descriptors at and below `path`. After a rename, the path may
    /// lead to a different directory.
    private void renamed(RelativePath path) {
        OpenDirectories open = kept.get(Thread.currentThread());
        if (open != null) {
            open.forget(path);
        }
    }

    @Override
    public void announce(RelativePath path) throws FolderException {
        boolean _ = descriptor.use((scratch, _) -> {
            int place = open(scratch, path, OpenFlags.PLACE, 0);
            boolean isFile = place >= 0
                    && Statx.readOpen(scratch, place) >= 0
                    && isFileButNoProgram(new Statx(scratch).stamp(), path);
            int flags = OpenFlags.WRITE_ONLY | OpenFlags.NONBLOCK | OpenFlags.CLOSE_ON_EXEC;
            int number = isFile ? NativeCalls.openat(scratch, place, scratch.putDescriptor(place), flags, 0) : -1;
            for (int open : new int[] {number, place}) {
                if (open >= 0) {
                    NativeCalls.close(scratch, open);
                }
            }
            return isFile;
        });
    }

    /// Whether the entry is a regular file other than a script or an ELF program. The check reads the first bytes
    /// of the file. The execute bit alone is unreliable, because Samba sets it on ordinary documents.
    private boolean isFileButNoProgram(Stamp stamp, RelativePath path) {
        if (stamp.kind() != Kind.FILE || (stamp.mode() & 0111) == 0) {
            return stamp.kind() == Kind.FILE;
        }
        ByteBuffer first = ByteBuffer.allocate(4);
        try (FileHandle file = openRead(path)) {
            int _ = file.read(first, 0);
        } catch (FolderException unreadable) {
            return false;
        }
        String magic = new String(first.array(), StandardCharsets.ISO_8859_1);
        return !magic.startsWith("#!") && !magic.equals("\177ELF");
    }

    @Override
    public void link(RelativePath existing, FolderRoot to, RelativePath added) throws FolderException {
        actOnTwo("link", SystemCall.LINKAT, existing, nativeRoot(to), added, 0);
    }

    @Override
    public boolean joinQuota(RelativePath file, FolderRoot to, RelativePath directory) throws FolderException {
        return DirectoryQuota.join(this, file, nativeRoot(to), directory);
    }

    private static NativeFolderRoot nativeRoot(FolderRoot root) {
        if (root instanceof NativeFolderRoot isNative) {
            return isNative;
        }
        throw new IllegalArgumentException("the target is not a native folder root: " + root);
    }

    @Override
    public long clockTickNanos(RelativePath directory) throws FolderException {
        RelativePath probe = directory.child(Name.of("probe-clock-" + Long.toHexString(System.nanoTime())));
        try (NativeFileHandle file = createExclusive(probe, 0600)) {
            return ClockTick.measure(file);
        } catch (FolderException refused) {
            // A node has to start on a full disk. A tick that is too long only makes it read files again.
            refused.rethrowUnless(Errno.NO_SPACE);
            return ClockTick.COARSEST_NANOS;
        } finally {
            unlinkIfThere(probe);
        }
    }

    // --- attributes ---

    @Override
    public Stamp ownedByProcess(Stamp stamp) {
        return stamp.ownedBy(user, group);
    }

    @Override
    public EntryPermissions rights(RelativePath path, Stamp expected) {
        return new PathPermissions(this, path, expected);
    }

    @Override
    public void chmod(RelativePath path, int mode) throws FolderException {
        new PathPermissions(this, path, null).setMode(mode);
    }

    interface AtName<T> {
        T on(Scratch scratch, int place, Stamp stamp) throws FolderException;
    }

    /// Opens an entry of any type with `O_PATH`, and passes the descriptor to the action. Such a descriptor gives
    /// no access to the file's data.
    ///
    /// @param expected the inode that the path must lead to, or null to accept any inode
    <T> T atPlace(String operation, RelativePath path, @Nullable Stamp expected, AtName<T> action)
            throws FolderException {
        return opened(operation, path, (scratch, place) -> {
            require(Statx.readOpen(scratch, place), "stat", path);
            Stamp stamp = numbers.stamp(new Statx(scratch));
            if (expected != null && !stamp.isSameInode(expected)) {
                throw FolderException.of(Errno.NOT_FOUND, operation, path);
            }
            return action.on(scratch, place, stamp);
        });
    }

    private <T> T opened(String operation, RelativePath path, Descriptor.Use<T, FolderException> action)
            throws FolderException {
        return descriptor.use((scratch, _) -> {
            int place = path.isRoot() || !kept.containsKey(Thread.currentThread())
                    ? open(scratch, path, OpenFlags.PLACE, 0)
                    : (int) atParent(
                            scratch,
                            path,
                            parent ->
                                    NativeCalls.openat(scratch, parent, scratch.put(path.name()), OpenFlags.PLACE, 0));
            require(place, operation, path);
            try {
                return action.on(scratch, place);
            } finally {
                NativeCalls.close(scratch, place);
            }
        });
    }

    /// Returns false if a system call failed because permission was denied or the file system does not support
    /// it. Throws for any other failure.
    static boolean isAllowed(long result, String operation, Object path) throws FolderException {
        Errno errno = result < 0 ? Errno.of((int) -result) : null;
        if (errno == Errno.PERMISSION || errno == Errno.UNSUPPORTED) {
            return false;
        }
        require(result, operation, path);
        return true;
    }

    @Override
    public void setMtime(RelativePath path, long mtimeNanos) throws FolderException {
        act(
                "set mtime of",
                path,
                (scratch, parent) -> NativeCalls.call(
                        scratch,
                        SystemCall.UTIMENSAT,
                        parent,
                        scratch.put(path.name()),
                        Statx.putMtime(scratch, mtimeNanos),
                        Statx.NO_FOLLOW));
    }

    // --- durability ---

    @Override
    public void syncfs() throws FolderException {
        require(descriptor.call(SystemCall.SYNCFS, 0, 0, 0), "sync file system of", location);
        disks.sync(this::openDirectory);
    }

    @Override
    public void fsyncDirectory(RelativePath directory) throws FolderException {
        try (DirectoryHandle handle = openDirectory(directory)) {
            handle.fsync();
        }
    }

    @Override
    public void close() {
        descriptor.close();
    }

    @Override
    public String toString() {
        return location.toString();
    }

    // --- calls ---

    private interface Act {
        long on(Scratch scratch, int parent);
    }

    private void act(String operation, SystemCall call, RelativePath path, int flags) throws FolderException {
        act(
                operation,
                path,
                (scratch, parent) -> NativeCalls.call(scratch, call, parent, scratch.put(path.name()), flags, 0));
    }

    private void act(String operation, RelativePath path, Act act) throws FolderException {
        ReadOnlyDirectories.pass(
                () -> descriptor.use((scratch, _) ->
                        require(atParent(scratch, path, parent -> act.on(scratch, parent)), operation, path)),
                () -> List.of(Directory.above(this, path)));
    }

    private void actOnTwo(
            String operation, SystemCall call, RelativePath source, NativeFolderRoot to, RelativePath target, int flags)
            throws FolderException {
        descriptor.use((outer, _) -> to.descriptor.use((inner, _) -> {
            long result = atParent(
                    outer,
                    source,
                    sourceParent -> to.atParent(
                            inner,
                            target,
                            targetParent -> NativeCalls.call(
                                    inner,
                                    call,
                                    sourceParent,
                                    outer.put(source.name()),
                                    targetParent,
                                    inner.put(target.name()),
                                    flags,
                                    0)));
            return result < 0 ? require(result, operation, source + " -> " + target) : result;
        }));
    }

    /// Opens the parent directory of `path`, and runs `action` with its descriptor.
    ///
    /// @return the result of `action`, or the negated errno if the parent cannot be opened
    private long atParent(Scratch scratch, RelativePath path, IntToLongFunction action) {
        requireNamed(path);
        if (path.depth() == 1) {
            return action.applyAsLong(descriptor.held());
        }
        OpenDirectories open = kept.get(Thread.currentThread());
        if (open != null) {
            return open.act(path.parent(), directory -> open(scratch, directory, OpenFlags.PLACE_DIRECTORY, 0), action);
        }
        int parent = open(scratch, path.parent(), OpenFlags.PLACE_DIRECTORY, 0);
        if (parent < 0) {
            return parent;
        }
        long result = action.applyAsLong(parent);
        NativeCalls.close(scratch, parent);
        return result;
    }

    private int open(Scratch scratch, RelativePath path, int flags, int mode) {
        return descent.open(scratch, descriptor.held(), path.names(), flags, mode);
    }

    static long require(long result, String operation, Object path) throws FolderException {
        if (result < 0) {
            throw FolderException.of((int) -result, operation, path);
        }
        return result;
    }

    private static void requireNamed(RelativePath path) {
        if (path.isRoot()) {
            throw new IllegalStateException("this operation cannot be applied to the root of the folder");
        }
    }

    static void requirePermissionBits(int mode) {
        if ((mode & ~PERMISSION_BITS) != 0) {
            throw new IllegalArgumentException("invalid permission bits: 0" + Integer.toOctalString(mode));
        }
    }

    private static void requireLinkTarget(Bytes target) {
        boolean hasZero = IntStream.range(0, target.size()).anyMatch(i -> target.at(i) == 0);
        if (target.size() == 0 || target.size() >= Scratch.PATH_BYTES_MAX || hasZero) {
            throw new IllegalArgumentException(
                    "the symlink target is empty, is too long or has a zero byte: " + target.size() + " bytes");
        }
    }
}
