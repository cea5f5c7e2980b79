package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.OpenFlags;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// An open regular file on Linux.
final class NativeFileHandle implements FileHandle {
    private static final int KEEP_SIZE = 1;
    private static final long COPY_BYTES_MAX = 64L << 20;

    private static final String LEASING = "manage the kernel lease on";
    private static final int GET_LEASE = 1025;
    private static final int WRITE = 2;
    private static final int WRITE_AND_WAIT = 7;
    private static final long TO_THE_END = 0;
    private static final int LEASE_READ = 0;
    private static final int GET_LOCK = 36;
    private static final int SET_LOCK = 37;
    private static final short UNLOCKED = 2;
    private static final int LEASE_WRITE = 1;
    private static final int LEASE_NONE = 2;
    private static final int SIGNAL_IO = 29;

    private static final int SEEK_DATA = 3;
    private static final int SEEK_HOLE = 4;
    /// The errno ENXIO, which lseek(2) returns if the file has no more data. For other system calls, ENXIO has a
    /// different meaning.
    private static final int NO_MORE_DATA = 6;
    private static final int DO_NOT_NEED = 4;

    static {
        // The kernel reports a broken lease with SIGIO, which by default would terminate the process.
        NativeCalls.ignoreSignal(SIGNAL_IO);
    }

    private final RelativePath path;
    private final Descriptor descriptor;
    private final DiskNumbers numbers;
    private final boolean isWriting;
    private boolean isLeased;

    NativeFileHandle(RelativePath path, Descriptor descriptor, DiskNumbers numbers, boolean isWriting) {
        this.isWriting = isWriting;
        this.path = path;
        this.descriptor = descriptor;
        this.numbers = numbers;
    }

    /// Opens the regular file that the `O_PATH` descriptor `place` refers to.
    ///
    /// @param access the open flags; 0 opens the file for reading
    /// @return a descriptor, or a negated errno
    static int reopen(Scratch scratch, int place, int access) {
        return open(scratch, place, scratch.putDescriptor(place), access);
    }

    /// Opens a file without blocking. The access time is preserved if the process is permitted to do so.
    static int open(Scratch scratch, int directory, long name, int access) {
        int flags = access | OpenFlags.NONBLOCK | OpenFlags.CLOSE_ON_EXEC;
        int number = NativeCalls.openat(scratch, directory, name, flags | OpenFlags.NO_ACCESS_TIME, 0);
        boolean isForeign = number < 0 && Errno.of(-number) == Errno.PERMISSION;
        return isForeign ? NativeCalls.openat(scratch, directory, name, flags, 0) : number;
    }

    @Override
    public RelativePath path() {
        return path;
    }

    @Override
    public Stamp stamp() throws FolderException {
        return numbers.stamp(Statx.of(descriptor));
    }

    @Override
    public List<String> writingPrograms() throws FolderException {
        return ProcWriters.programs(deviceStamp());
    }

    /// Returns the stat data with the kernel's device number instead of Lockstep's stable disk number.
    Stamp deviceStamp() throws FolderException {
        return Statx.of(descriptor).stamp();
    }

    @Override
    public Stamp stampWithLists() throws FolderException {
        Stamp stamp = stamp();
        return descriptor.use((scratch, number) -> {
            AclAttributes.Call get =
                    (name, value, size) -> NativeCalls.call(scratch, SystemCall.FGETXATTR, number, name, value, size);
            return stamp.having(AclAttributes.read(scratch, Kind.FILE, get, path));
        });
    }

    @Override
    public int read(ByteBuffer target, long offset) throws FolderException {
        if (!target.hasRemaining()) {
            return 0;
        }
        try {
            return descriptor.use((scratch, number) -> {
                MemorySegment into = target.isDirect() ? MemorySegment.ofBuffer(target) : scratch.io();
                int wanted = (int) Math.min(target.remaining(), into.byteSize());
                long got = NativeCalls.call(scratch, SystemCall.PREAD64, number, into.address(), wanted, offset);
                int bytes = (int) NativeFolderRoot.require(got, "read", path);
                if (target.isDirect()) {
                    target.position(target.position() + bytes);
                } else {
                    target.put(into.asSlice(0, bytes).asByteBuffer());
                }
                return bytes == 0 ? -1 : bytes;
            });
        } finally {
            Reference.reachabilityFence(target);
        }
    }

    @Override
    public void forgetCached() throws FolderException {
        NativeFolderRoot.require(
                descriptor.call(SystemCall.FADVISE64, 0, 0, DO_NOT_NEED), "drop cached pages of", path);
    }

    @Override
    public void write(ByteBuffer source, long offset) throws FolderException {
        try {
            descriptor.use((scratch, number) -> {
                long at = offset;
                while (source.hasRemaining()) {
                    at += writeOnce(scratch, number, source, at);
                }
                return at;
            });
        } finally {
            Reference.reachabilityFence(source);
        }
    }

    private int writeOnce(Scratch scratch, int number, ByteBuffer source, long offset) throws FolderException {
        MemorySegment from = MemorySegment.ofBuffer(source);
        if (!source.isDirect()) {
            long part = Math.min(from.byteSize(), Scratch.IO_BYTES);
            from = scratch.io().copyFrom(from.asSlice(0, part)).asSlice(0, part);
        }
        long put = NativeCalls.call(scratch, SystemCall.PWRITE64, number, from.address(), from.byteSize(), offset);
        int bytes = (int) NativeFolderRoot.require(put, "write", path);
        source.position(source.position() + bytes);
        return bytes;
    }

    @Override
    public long copyTo(FileHandle other, long bytes) throws FolderException {
        if (!(other instanceof NativeFileHandle target)) {
            throw new IllegalArgumentException("the target is not a native file handle: " + other);
        }
        long end = Math.min(bytes, stamp().sizeBytes());
        long at = seek(SEEK_DATA, 0, end);
        while (at < end) {
            long hole = seek(SEEK_HOLE, at, end);
            long done = copyTo(target, at, hole - at);
            if (done < hole - at) {
                return at + done;
            }
            at = seek(SEEK_DATA, hole, end);
        }
        if (target.stamp().sizeBytes() < end) {
            target.truncate(end);
        }
        return end;
    }

    @Override
    public long dataBytes() throws FolderException {
        long end = stamp().sizeBytes();
        long bytes = 0;
        long at = seek(SEEK_DATA, 0, end);
        while (at < end) {
            long hole = seek(SEEK_HOLE, at, end);
            bytes += hole - at;
            at = seek(SEEK_DATA, hole, end);
        }
        return bytes;
    }

    /// Returns the offset of the next data or the next hole at or after `offset`, or `end` if there is none.
    private long seek(int what, long offset, long end) throws FolderException {
        long found = descriptor.call(SystemCall.LSEEK, offset, what, 0);
        if (found == -NO_MORE_DATA) {
            return end;
        }
        // If the file system cannot seek to holes, the whole file is treated as data.
        if (found < 0 && Errno.of((int) -found) == Errno.UNSUPPORTED) {
            return what == SEEK_DATA ? offset : end;
        }
        return Math.min(NativeFolderRoot.require(found, "seek in", path), end);
    }

    private long copyTo(NativeFileHandle target, long offset, long bytes) throws FolderException {
        return descriptor.use((scratch, from) -> target.descriptor.use((_, to) -> {
            long done = 0;
            boolean isInKernel = true;
            while (done < bytes) {
                long left = bytes - done;
                long step = isInKernel
                        ? copyInKernel(scratch, from, to, offset + done, left)
                        : copyThrough(scratch, from, target, offset + done, left);
                if (step < 0 && isInKernel) {
                    isInKernel = false;
                } else if (NativeFolderRoot.require(step, "copy", path) == 0) {
                    break;
                } else {
                    done += step;
                }
            }
            return done;
        }));
    }

    private static long copyInKernel(Scratch scratch, int from, int to, long offset, long bytes) {
        MemorySegment offsets = scratch.struct();
        offsets.set(ValueLayout.JAVA_LONG, 0, offset);
        offsets.set(ValueLayout.JAVA_LONG, 8, offset);
        return NativeCalls.call(
                scratch,
                SystemCall.COPY_FILE_RANGE,
                from,
                offsets.address(),
                to,
                offsets.address() + 8,
                Math.min(bytes, COPY_BYTES_MAX),
                0);
    }

    private long copyThrough(Scratch scratch, int from, NativeFileHandle target, long offset, long bytes)
            throws FolderException {
        MemorySegment io = scratch.io();
        long wanted = Math.min(bytes, io.byteSize());
        long got = NativeCalls.call(scratch, SystemCall.PREAD64, from, io.address(), wanted, offset);
        if (got > 0) {
            target.write(io.asSlice(0, got).asByteBuffer(), offset);
        }
        return got;
    }

    @Override
    public void truncate(long sizeBytes) throws FolderException {
        act("truncate", SystemCall.FTRUNCATE, sizeBytes);
    }

    @Override
    public void allocate(long bytes) throws FolderException {
        NativeFolderRoot.require(descriptor.call(SystemCall.FALLOCATE, KEEP_SIZE, 0, bytes), "allocate", path);
    }

    @Override
    public boolean chown(int owner, int group) throws FolderException {
        return NativeFolderRoot.isAllowed(descriptor.call(SystemCall.FCHOWN, owner, group, 0), "set owner of", path);
    }

    @Override
    public void setMode(int mode) throws FolderException {
        NativeFolderRoot.requirePermissionBits(mode);
        act("set mode of", SystemCall.FCHMOD, mode);
    }

    @Override
    public boolean setLists(int mode, String lists) throws FolderException {
        return descriptor.use((scratch, number) -> {
            AclAttributes.Call set = (name, value, size) ->
                    NativeCalls.call(scratch, SystemCall.FSETXATTR, number, name, value, size, 0, 0);
            return AclAttributes.write(scratch, Kind.FILE, mode, lists, set, path);
        });
    }

    @Override
    public boolean setExtended(Bytes name, @Nullable Bytes value) {
        return descriptor.use((scratch, number) -> {
            LocalAttributes.Call call =
                    (set, key, bytes, size) -> NativeCalls.call(scratch, set, number, key, bytes, size, 0, 0);
            return LocalAttributes.write(scratch, name, value, SystemCall.FSETXATTR, SystemCall.FREMOVEXATTR, call);
        });
    }

    @Override
    public @Nullable LocalAttributes localAttributes() {
        return descriptor.<@Nullable LocalAttributes, RuntimeException>use((scratch, number) -> {
            LocalAttributes.Call call =
                    (get, name, value, size) -> NativeCalls.call(scratch, get, number, name, value, size);
            return LocalAttributes.read(scratch, SystemCall.FLISTXATTR, SystemCall.FGETXATTR, call);
        });
    }

    @Override
    public void setMtime(long mtimeNanos) throws FolderException {
        long done = descriptor.use((scratch, number) ->
                NativeCalls.call(scratch, SystemCall.UTIMENSAT, number, 0, Statx.putMtime(scratch, mtimeNanos), 0));
        NativeFolderRoot.require(done, "set mtime of", path);
    }

    @Override
    public void fsync() throws FolderException {
        act("sync", SystemCall.FSYNC, 0);
    }

    @Override
    public void datasync() throws FolderException {
        act("sync content of", SystemCall.FDATASYNC, 0);
    }

    @Override
    public boolean hasOpenWriters() throws FolderException {
        boolean hasWriters = !tryToHoldOffWriters();
        if (isLeased) {
            NativeFolderRoot.require(FileLeases.set(descriptor, LEASE_NONE), LEASING, path);
            isLeased = false;
        }
        return hasWriters;
    }

    @Override
    public boolean tryToHoldOffWriters() throws FolderException {
        try {
            isLeased = lease();
            return isLeased;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.PERMISSION, Errno.UNSUPPORTED);
            return switch (ProcWriters.of(deviceStamp())) {
                case SOME -> false;
                case NONE -> true;
                case UNKNOWN -> throw refused;
            };
        }
    }

    @Override
    public void exposeMappedWrites(long offset, long bytes) throws FolderException {
        writeOut(offset, bytes, WRITE_AND_WAIT);
    }

    @Override
    public void beginToSync() throws FolderException {
        writeOut(0, TO_THE_END, WRITE);
    }

    @Override
    public void awaitWritten() throws FolderException {
        writeOut(0, TO_THE_END, WRITE_AND_WAIT);
    }

    private void writeOut(long offset, long bytes, int how) throws FolderException {
        NativeFolderRoot.require(descriptor.call(SystemCall.SYNC_FILE_RANGE, offset, bytes, how), "write out", path);
    }

    private boolean lease() throws FolderException {
        if (isWriting) {
            throw new IllegalStateException("cannot take a lease on a handle that is open for writing: " + path);
        }
        return isGranted(FileLeases.set(descriptor, LEASE_READ), LEASING);
    }

    @Override
    public boolean tryToHoldOffAll() throws FolderException {
        long result = FileLeases.set(descriptor, LEASE_WRITE);
        boolean isRefused =
                result < 0 && Set.of(Errno.PERMISSION, Errno.UNSUPPORTED).contains(Errno.of((int) -result));
        return isRefused || isGranted(result, LEASING);
    }

    @Override
    public boolean tryLock(long offset, long bytes, boolean isExclusive) throws FolderException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment lock = range(arena, offset, bytes, isExclusive);
            return isGranted(descriptor.call(SystemCall.FCNTL, SET_LOCK, lock.address(), 0), "lock");
        }
    }

    @Override
    public boolean isLockRefused(long offset, long bytes, boolean isExclusive) throws FolderException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment lock = range(arena, offset, bytes, isExclusive);
            NativeFolderRoot.require(descriptor.call(SystemCall.FCNTL, GET_LOCK, lock.address(), 0), "lock", path);
            return lock.get(ValueLayout.JAVA_SHORT, 0) != UNLOCKED;
        }
    }

    /// The fields of struct flock are the type, the start, the length and the process.
    private static MemorySegment range(Arena arena, long offset, long bytes, boolean isExclusive) {
        return arena.allocateFrom(ValueLayout.JAVA_LONG, isExclusive ? 1 : 0, offset, bytes, 0);
    }

    private boolean isGranted(long result, String operation) throws FolderException {
        boolean isTaken = result < 0 && Errno.of((int) -result) == Errno.TRY_AGAIN;
        return !isTaken && NativeFolderRoot.require(result, operation, path) == 0;
    }

    @Override
    public boolean isLeased() {
        return isLeased;
    }

    @Override
    public boolean isAwaited() throws FolderException {
        return isLeased
                && NativeFolderRoot.require(descriptor.call(SystemCall.FCNTL, GET_LEASE, 0, 0), LEASING, path)
                        != LEASE_READ;
    }

    private void act(String operation, SystemCall call, long argument) throws FolderException {
        NativeFolderRoot.require(descriptor.call(call, argument, 0, 0), operation, path);
    }

    @Override
    public void close() {
        descriptor.close();
    }
}
