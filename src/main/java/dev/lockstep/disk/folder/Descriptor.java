package dev.lockstep.disk.folder;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.ScratchPool;
import java.util.concurrent.atomic.AtomicInteger;

/// A file descriptor that is closed only after its last use has ended. If it were closed earlier, the same number
/// could refer to another file. Any thread.
final class Descriptor {
    private final int number;
    private final Object what;
    private final ScratchPool scratches;
    private final AtomicInteger users = new AtomicInteger(1);
    private final AtomicInteger owners = new AtomicInteger(1);

    /// @param what name of the open file or directory, for messages
    Descriptor(int number, Object what, ScratchPool scratches) {
        this.number = number;
        this.what = what;
        this.scratches = scratches;
    }

    /// Must be followed by one [#release].
    ///
    /// @throws IllegalStateException after [#close]
    int acquire() {
        int count;
        do {
            count = users.get();
            if (count == 0 || owners.getPlain() == 0) {
                throw new IllegalStateException("closed: " + what);
            }
        } while (!users.compareAndSet(count, count + 1));
        return number;
    }

    /// The descriptor. Call this only between [#acquire] and [#release].
    int held() {
        return number;
    }

    void release() {
        if (users.decrementAndGet() == 0) {
            Scratch scratch = scratches.take();
            NativeCalls.close(scratch, number);
            scratches.give(scratch);
        }
    }

    /// Closes the descriptor once it is not in use. Further calls have no effect.
    void close() {
        if (owners.getAndSet(0) == 1) {
            release();
        }
    }

    @Override
    public String toString() {
        return what.toString();
    }
}
