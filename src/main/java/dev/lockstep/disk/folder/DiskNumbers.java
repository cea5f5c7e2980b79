package dev.lockstep.disk.folder;

import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Assigns stable numbers to the file systems in a folder, see [Stamp#device]. The kernel's device number can
/// change with every mount, but the number assigned here does not. Thread-safe.
final class DiskNumbers {
    /// The lowest disk number that is derived from a hash. Disk numbers are assigned in two ways. Normally, the
    /// number is a hash of stable properties of the file system, and is at least this value. For subvolumes and
    /// other parts of the folder's own mount, and on kernels before 5.8, the number is smaller. It is then the
    /// file system's device number minus the folder's device number.
    static final long MADE = 1L << 62;

    /// A mount that has not been assigned a disk number yet gets its mount id plus this offset. The offset is so
    /// large that the sum cannot equal a disk number that is derived from device numbers.
    private static final long UNKNOWN = 1L << 61;

    /// The mount id and the device number that the kernel currently uses for a file system.
    private record Mount(long mount, long device) {}

    /// The root directory of a file system.
    private record Top(long inode, long birthNanos) {}

    private record Known(Top top, long number) {}

    private final Mount own;
    private final Map<Mount, Known> mounted = new ConcurrentHashMap<>();
    private final Map<Long, Long> kept = new ConcurrentHashMap<>();

    /// @param root the stat data of the folder's root
    DiskNumbers(Statx root) {
        own = mount(root);
    }

    private static Mount mount(Statx statx) {
        return new Mount(statx.mount(), statx.device());
    }

    /// Whether the stat data describes the root directory of a mounted file system that has no disk number yet.
    boolean isNew(Statx statx) {
        if (!statx.isTopOfMount() || mount(statx).equals(own)) {
            return false;
        }
        Known known = mounted.get(mount(statx));
        return known == null || !known.top().equals(top(statx));
    }

    private static Top top(Statx statx) {
        Stamp stamp = statx.stamp();
        return new Top(stamp.inode(), stamp.birthNanos());
    }

    /// Assigns a number to a newly found file system.
    ///
    /// @param statx the stat data for which [#isNew] returned true
    /// @param id distinguishes file systems that were created in the same second; 0 if the file system has no
    ///     stable id
    void add(Statx statx, long id) {
        Top top = top(statx);
        long mixed = mixed(mixed(mixed(id) ^ top.inode()) ^ top.birthNanos());
        mounted.put(mount(statx), new Known(top, MADE | mixed >>> 2));
    }

    /// Mixes the bits of a value with the finalizer of SplitMix64.
    private static long mixed(long value) {
        long first = (value ^ value >>> 30) * 0xbf58476d1ce4e5b9L;
        long second = (first ^ first >>> 27) * 0x94d049bb133111ebL;
        return second ^ second >>> 31;
    }

    Stamp stamp(Statx statx) {
        if (statx.mount() == own.mount() && statx.device() == own.device()) {
            return statx.stamp(0);
        }
        Mount mount = mount(statx);
        long number = mount.device() - own.device();
        if (mount.mount() != own.mount()) {
            Known known = mounted.get(mount);
            // An entry on an unknown mount gets a number that cannot match any known file system.
            number = known == null ? UNKNOWN + mount.mount() : known.number();
        }
        return statx.stamp(number == 0 ? 0 : kept.getOrDefault(number, number));
    }

    /// Lets a file system keep its earlier disk number: `before` is reported instead of the newly assigned number
    /// `now`.
    void keep(long now, long before) {
        kept.put(now, before);
    }
}
