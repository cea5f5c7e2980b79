package dev.lockstep.disk.folder;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.Scratch;
import dev.lockstep.disk.linux.ScratchPool;
import dev.lockstep.disk.linux.SystemCall;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// A reference-counted file descriptor. Closing is deferred until no thread uses the descriptor. Otherwise the
/// kernel could assign the same number to another file while a thread still uses that number. Thread-safe.
final class Descriptor {
    private final int number;
    private final Object what;
    private final ScratchPool scratches;
    private final AtomicInteger users = new AtomicInteger(1);
    private final AtomicInteger owners = new AtomicInteger(1);

    /// @param what the name of the open file or directory, for error messages
    Descriptor(int number, Object what, ScratchPool scratches) {
        this.number = number;
        this.what = what;
        this.scratches = scratches;
    }

    interface Use<T extends @Nullable Object, E extends Exception> {
        T on(Scratch scratch, int number) throws E;
    }

    /// Runs an action with a scratch buffer, and keeps the descriptor open until the action has finished.
    <T extends @Nullable Object, E extends Exception> T use(Use<T, E> action) throws E {
        acquire();
        Scratch scratch = scratches.take();
        try {
            return action.on(scratch, number);
        } finally {
            scratches.give(scratch);
            release();
        }
    }

    /// Makes a system call whose first argument is the descriptor, and returns its result or a negated errno.
    long call(SystemCall call, long second, long third, long fourth) {
        return use((scratch, _) -> NativeCalls.call(scratch, call, number, second, third, fourth));
    }

    /// Returns the descriptor number and keeps it open. Each call must be followed by exactly one [#release].
    ///
    /// @throws IllegalStateException if [#close] has been called
    int acquire() {
        int count;
        do {
            count = users.get();
            if (count == 0 || owners.getPlain() == 0) {
                throw new IllegalStateException("the file descriptor is already closed: " + what);
            }
        } while (!users.compareAndSet(count, count + 1));
        return number;
    }

    /// Returns the descriptor number. Call this only between [#acquire] and [#release].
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
