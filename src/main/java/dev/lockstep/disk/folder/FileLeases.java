package dev.lockstep.disk.folder;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.SystemCall;
import java.util.concurrent.CompletableFuture;

/// Takes and releases the kernel's lease on an open file, see F_SETLEASE in fcntl(2). Thread-safe.
///
/// The kernel allows both only with `CAP_LEASE`, or if the thread's file system user owns the file. Root in a
/// container usually lacks `CAP_LEASE` but has `CAP_SETUID`, and can therefore act as the owner for one call, see
/// setfsuid(2). That also works in a user namespace, where `CAP_LEASE` has no effect.
final class FileLeases {
    private static final int SET_LEASE = 1024;
    private static final int ACCESS_DENIED = 13;
    private static final int GET_DUMPABLE = 3;
    private static final int SET_DUMPABLE = 4;
    /// The kernel clears this attribute of the whole process whenever a thread changes its file system user.
    /// Without the attribute, the process leaves no core dump, and even root in a container cannot inspect it.
    private static final long DUMPABLE = NativeCalls.call(SystemCall.PRCTL, GET_DUMPABLE);

    private FileLeases() {}

    /// @param type `F_RDLCK`, `F_WRLCK` or `F_UNLCK`
    /// @return 0, or a negated errno
    static long set(Descriptor file, int type) {
        long result = file.call(SystemCall.FCNTL, SET_LEASE, type, 0);
        if (result != -ACCESS_DENIED) {
            return result;
        }
        if (!Thread.currentThread().isVirtual()) {
            return setAsOwner(file, type);
        }
        // A virtual thread can move to another carrier thread, and would leave the first one with the wrong user.
        return CompletableFuture.supplyAsync(
                        () -> setAsOwner(file, type),
                        task -> Thread.ofPlatform().daemon().name("file-lease").start(task))
                .join();
    }

    private static long setAsOwner(Descriptor file, int type) {
        return file.use((scratch, number) -> {
            int read = Statx.readOpen(scratch, number);
            return read < 0 ? read : setAs(new Statx(scratch).stamp().owner(), scratch, number, type);
        });
    }

    /// Without `CAP_SETUID`, setfsuid(2) does nothing, and the kernel refuses the lease again. Root loses its
    /// file system capabilities while it acts as another user, and regains them when it switches back.
    private static long setAs(int user, Scratch scratch, int descriptor, int type) {
        long own = NativeCalls.call(scratch, SystemCall.SETFSUID, Integer.toUnsignedLong(user));
        try {
            return NativeCalls.call(scratch, SystemCall.FCNTL, descriptor, SET_LEASE, type, 0);
        } finally {
            long _ = NativeCalls.call(scratch, SystemCall.SETFSUID, own);
            long _ = NativeCalls.call(scratch, SystemCall.PRCTL, SET_DUMPABLE, DUMPABLE);
        }
    }
}
