package dev.lockstep.disk.folder;

import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.function.Function;

/// Reads `struct statx` (statx(2)), which has the same layout on all architectures.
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

    private Statx() {}

    /// Reads the stat data of `path` into [Scratch#struct()].
    static int read(Scratch scratch, int directory, long path) {
        return read(scratch, directory, path, NO_FOLLOW);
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

    static <T> T of(Descriptor open, Function<MemorySegment, T> conversion) throws FolderException {
        return open.use((scratch, number) -> {
            NativeFolderRoot.require(readOpen(scratch, number), "stat", open);
            return conversion.apply(scratch.struct());
        });
    }

    /// The id of the entry's mount; 0 on kernels before 5.8.
    static long mount(MemorySegment statx) {
        return (statx.get(ValueLayout.JAVA_INT, 0) & MOUNT) == 0 ? 0 : statx.get(ValueLayout.JAVA_LONG, 144);
    }

    /// Like [#mount], but returns only an id that is never reused. Returns 0 on kernels before 6.8.
    static long uniqueMount(MemorySegment statx) {
        return (statx.get(ValueLayout.JAVA_INT, 0) & UNIQUE_MOUNT) == 0 ? 0 : mount(statx);
    }

    static boolean isTopOfMount(MemorySegment statx) {
        return (statx.get(ValueLayout.JAVA_LONG, 8) & TOP_OF_MOUNT) != 0;
    }

    /// Returns the kernel's device number, computed as the major number times 2^32 plus the minor number.
    static long device(MemorySegment statx) {
        return Integer.toUnsignedLong(statx.get(ValueLayout.JAVA_INT, 136)) << 32
                | Integer.toUnsignedLong(statx.get(ValueLayout.JAVA_INT, 140));
    }

    /// Converts a `struct statx` to a `Stamp`. The result has the kernel's device number, not Lockstep's stable
    /// disk number.
    static Stamp stamp(MemorySegment statx) {
        return stamp(statx, device(statx));
    }

    static Stamp stamp(MemorySegment statx, long device) {
        int mode = statx.get(ValueLayout.JAVA_SHORT, 28) & 0xffff;
        boolean hasBirth = (statx.get(ValueLayout.JAVA_INT, 0) & BIRTH) != 0;
        Kind kind = Kind.ofMode(mode);
        return new Stamp(
                kind,
                device,
                statx.get(ValueLayout.JAVA_LONG, 32),
                hasBirth ? nanosAt(statx, 80) : 0,
                statx.get(ValueLayout.JAVA_LONG, 40),
                nanosAt(statx, 112),
                nanosAt(statx, 96),
                mode & 07777,
                statx.get(ValueLayout.JAVA_INT, 16),
                statx.get(ValueLayout.JAVA_INT, 20),
                statx.get(ValueLayout.JAVA_INT, 24),
                kind == Kind.SYMLINK ? "" : null,
                null);
    }

    private static long nanosAt(MemorySegment statx, long offset) {
        return nanos(statx.get(ValueLayout.JAVA_LONG, offset), statx.get(ValueLayout.JAVA_INT, offset + 8));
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
