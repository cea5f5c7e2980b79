package dev.lockstep.disk.folder;

import dev.lockstep.disk.folder.metadata.Stamp;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Assigns stable numbers to the file systems in a folder, see [Stamp#device]. The kernel's device number can
/// change with every mount; the number assigned here does not. Thread-safe.
final class DiskNumbers {
    /// Numbers from here on are derived from properties of the file system. Smaller numbers are the difference to
    /// the folder's device number; they are used for parts of the folder's own mount, such as subvolumes, and on
    /// kernels before 5.8.
    static final long MADE = 1L << 62;

    /// Higher than any difference between device numbers.
    private static final long UNKNOWN = 1L << 61;

    /// The kernel's current numbers of a file system.
    private record Mount(long mount, long device) {}

    /// The root directory of a file system.
    private record Top(long inode, long birthNanos) {}

    private record Known(Top top, long number) {}

    private final Mount own;
    private final Map<Mount, Known> mounted = new ConcurrentHashMap<>();
    private final Map<Long, Long> kept = new ConcurrentHashMap<>();

    /// @param root of the folder, filled by [Statx]
    DiskNumbers(MemorySegment root) {
        own = mount(root);
    }

    private static Mount mount(MemorySegment statx) {
        return new Mount(Statx.mount(statx), Statx.device(statx));
    }

    /// Whether this is the root of a file system without a number.
    boolean isNew(MemorySegment statx) {
        if (!Statx.isTopOfMount(statx) || mount(statx).equals(own)) {
            return false;
        }
        Known known = mounted.get(mount(statx));
        return known == null || !known.top().equals(top(statx));
    }

    private static Top top(MemorySegment statx) {
        Stamp stamp = Statx.stamp(statx);
        return new Top(stamp.inode(), stamp.birthNanos());
    }

    /// @param statx for which [#isNew] returned true
    /// @param id    distinguishes file systems that were created in the same second; 0 if it could change
    void add(MemorySegment statx, long id) {
        Top top = top(statx);
        long mixed = mixed(mixed(mixed(id) ^ top.inode()) ^ top.birthNanos());
        mounted.put(mount(statx), new Known(top, MADE | mixed >>> 2));
    }

    /// The finalizer of SplitMix64.
    private static long mixed(long value) {
        long first = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
        long second = (first ^ first >>> 27) * 0x94d049bb133111ebL;
        return second ^ second >>> 31;
    }

    Stamp stamp(MemorySegment statx) {
        if (Statx.mount(statx) == own.mount() && Statx.device(statx) == own.device()) {
            return Statx.stamp(statx, 0);
        }
        Mount mount = mount(statx);
        long number = mount.device() - own.device();
        if (mount.mount() != own.mount()) {
            Known known = mounted.get(mount);
            // Entries below an unknown root must not match any known file system.
            number = known == null ? UNKNOWN + mount.mount() : known.number();
        }
        return Statx.stamp(statx, number == 0 ? 0 : kept.getOrDefault(number, number));
    }

    /// Gives the file system with the number `now` its previous number `before`.
    void keep(long now, long before) {
        kept.put(now, before);
    }
}
