package dev.lockstep.disk.folder;

import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/// A `struct statx` (statx(2)), which has the same layout on all architectures. An instance is a copy on the heap,
/// because one copy is much faster than a checked access to native memory for each field.
final class Statx {
    /// AT_EMPTY_PATH, which makes a call act on the descriptor itself.
    static final int EMPTY_PATH = 0x1000;

    static final int NO_FOLLOW = 0x100;

    private static final int BIRTH = 0x800;
    /// STATX_MNT_ID and STATX_MNT_ID_UNIQUE. Unique mount ids are never reused. Kernels before 6.8 support only
    /// STATX_MNT_ID.
    private static final int MOUNT = 0x1000 | 0x4000;

    private static final int UNIQUE_MOUNT = 0x4000;

    private static final int ASKED = 0x7ff | BIRTH | MOUNT;
    private static final int TOP_OF_MOUNT = 0x2000;
    private static final long NANOS = 1_000_000_000L;

    /// The fields up to and including the mount id.
    private static final int BYTES = 152;

    private final int[] words = new int[BYTES / Integer.BYTES];

    /// Copies the result of [#read] or [#readOpen].
    Statx(Scratch scratch) {
        MemorySegment.copy(scratch.struct(), ValueLayout.JAVA_INT, 0, words, 0, words.length);
    }

    /// Reads the stat data of `path` into [Scratch#struct()].
    static int read(Scratch scratch, int directory, long path) {
        return read(scratch, directory, path, NO_FOLLOW);
    }

    /// Like [#read], but follows symlinks.
    static int readTarget(Scratch scratch, int directory, long path) {
        return read(scratch, directory, path, 0);
    }

    /// Reads the stat data of an open descriptor into [Scratch#struct()]. This also overwrites the path buffer of
    /// `scratch`.
    static int readOpen(Scratch scratch, int descriptor) {
        return read(scratch, descriptor, scratch.putNothing(), EMPTY_PATH | NO_FOLLOW);
    }

    private static int read(Scratch scratch, int directory, long path, int flags) {
        long struct = scratch.struct().address();
        return (int) NativeCalls.call(scratch, SystemCall.STATX, directory, path, flags, ASKED, struct, 0);
    }

    static Statx of(Descriptor open) throws FolderException {
        return open.use((scratch, number) -> {
            NativeFolderRoot.require(readOpen(scratch, number), "stat", open);
            return new Statx(scratch);
        });
    }

    /// The id of the entry's mount; 0 on kernels before 5.8.
    long mount() {
        return (intAt(0) & MOUNT) == 0 ? 0 : longAt(144);
    }

    /// Like [#mount], but returns only an id that is never reused. Returns 0 on kernels before 6.8.
    long uniqueMount() {
        return (intAt(0) & UNIQUE_MOUNT) == 0 ? 0 : mount();
    }

    boolean isTopOfMount() {
        return (longAt(8) & TOP_OF_MOUNT) != 0;
    }

    /// Returns the kernel's device number, computed as the major number times 2^32 plus the minor number.
    long device() {
        return Integer.toUnsignedLong(intAt(136)) << 32 | Integer.toUnsignedLong(intAt(140));
    }

    /// Returns the stat data with the kernel's device number, not Lockstep's stable disk number.
    Stamp stamp() {
        return stamp(device());
    }

    Stamp stamp(long device) {
        int mode = intAt(28) & 0xffff;
        boolean hasBirth = (intAt(0) & BIRTH) != 0;
        Kind kind = Kind.ofMode(mode);
        return new Stamp(
                kind,
                device,
                longAt(32),
                hasBirth ? nanosAt(80) : 0,
                longAt(40),
                nanosAt(112),
                nanosAt(96),
                mode & 07777,
                intAt(16),
                intAt(20),
                intAt(24),
                kind == Kind.SYMLINK ? "" : null,
                null);
    }

    private int intAt(int offset) {
        return words[offset / Integer.BYTES];
    }

    /// Both supported architectures are little-endian.
    private long longAt(int offset) {
        return Integer.toUnsignedLong(intAt(offset)) | (long) intAt(offset + Integer.BYTES) << 32;
    }

    private long nanosAt(int offset) {
        return nanos(longAt(offset), intAt(offset + 8));
    }

    static long nanos(long seconds, int nanosOfSecond) {
        if (seconds > Long.MAX_VALUE / NANOS - 1) {
            return Long.MAX_VALUE;
        }
        if (seconds < Long.MIN_VALUE / NANOS + 1) {
            return Long.MIN_VALUE;
        }
        return seconds * NANOS + nanosOfSecond;
    }

    /// Writes the two `struct timespec` values for utimensat(2). The access time becomes the current time, and
    /// the modification time `mtimeNanos`. Linux reports a change of both times as IN_ATTRIB, but a change of the
    /// mtime alone as a write (fsnotify_change), after which the file would be read again.
    static long putMtime(Scratch scratch, long mtimeNanos) {
        MemorySegment times = scratch.struct();
        times.set(ValueLayout.JAVA_LONG, 0, 0);
        times.set(ValueLayout.JAVA_LONG, 8, 0x3fffffff); // UTIME_NOW
        times.set(ValueLayout.JAVA_LONG, 16, Math.floorDiv(mtimeNanos, NANOS));
        times.set(ValueLayout.JAVA_LONG, 24, Math.floorMod(mtimeNanos, NANOS));
        return times.address();
    }
}
