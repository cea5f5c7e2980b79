package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Name;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.OpenFlags;
import dev.lockstep.disk.linux.Scratch;
import java.util.List;

/// Opens an entry below a root descriptor without following symlinks or leaving the root. Uses openat2(2), in
/// several steps if the path is too long for one call. On older kernels, opens one path component at a time.
final class Descent {
    private final boolean isKernelWalking;

    private Descent(boolean isKernelWalking) {
        this.isKernelWalking = isKernelWalking;
    }

    /// Probes whether the kernel supports openat2(2), and chooses the way to open paths accordingly.
    static Descent on(Scratch scratch, int root) {
        int probe = NativeCalls.openBeneath(scratch, root, scratch.put(List.of(), 0, 0), OpenFlags.PLACE_DIRECTORY, 0);
        if (probe >= 0) {
            NativeCalls.close(scratch, probe);
        }
        return new Descent(probe >= 0);
    }

    static Descent componentWise() {
        return new Descent(false);
    }

    /// Opens `names` below `root`; an empty list opens the root itself.
    ///
    /// @param flags must include [OpenFlags#NO_FOLLOW]
    /// @return a descriptor, or a negated errno
    int open(Scratch scratch, int root, List<Name> names, int flags, int mode) {
        int place = root;
        int done = 0;
        while (true) {
            int end = isKernelWalking ? Scratch.chunkEnd(names, done) : Math.min(done + 1, names.size());
            boolean isLast = end == names.size();
            int stepFlags = isLast ? flags : OpenFlags.PLACE_DIRECTORY;
            int next = step(scratch, place, scratch.put(names, done, end), stepFlags, isLast ? mode : 0);
            if (place != root) {
                NativeCalls.close(scratch, place);
            }
            if (isLast || next < 0) {
                return next;
            }
            place = next;
            done = end;
        }
    }

    private int step(Scratch scratch, int place, long path, int flags, int mode) {
        return isKernelWalking
                ? NativeCalls.openBeneath(scratch, place, path, flags, mode)
                : NativeCalls.openat(scratch, place, path, flags, mode);
    }
}
