package dev.lockstep.disk.state;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Path;
import java.util.Optional;

/// Locks a directory by calling `flock(2)` on the directory itself. The lock needs no lock file, applies to every
/// path that leads to the directory, and is released when the process exits.
///
/// Unlike the JDK's file locks, this lock also excludes other threads of the same process. The lock also survives
/// if other code in the process opens and closes the directory.
public final class DirectoryLock implements AutoCloseable {
    private static final int CURRENT_DIRECTORY = -100;
    private static final int READ_ONLY_CLOSE_ON_EXEC = 0x80000;
    private static final int EXCLUSIVE_AT_ONCE = 2 | 4;
    private static final int WOULD_BLOCK = 11;

    private final long descriptor;
    private boolean isOpen = true;

    private DirectoryLock(long descriptor) {
        this.descriptor = descriptor;
    }

    /// @return empty if another process or thread holds the lock
    /// @throws IOException if the directory cannot be opened, or its file system does not support locks
    public static Optional<DirectoryLock> tryLock(Path directory) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            long path = arena.allocateFrom(directory.toString()).address();
            long descriptor = NativeCalls.call(SystemCall.OPENAT, CURRENT_DIRECTORY, path, READ_ONLY_CLOSE_ON_EXEC);
            if (descriptor < 0) {
                throw new IOException("cannot open the directory " + directory + " (errno " + -descriptor + ")");
            }
            long errno = -NativeCalls.call(SystemCall.FLOCK, descriptor, EXCLUSIVE_AT_ONCE);
            if (errno == 0) {
                return Optional.of(new DirectoryLock(descriptor));
            }
            long _ = NativeCalls.call(SystemCall.CLOSE, descriptor);
            if (errno == WOULD_BLOCK) {
                return Optional.empty();
            }
            throw new IOException("cannot lock the directory " + directory + " (errno " + errno + ")");
        }
    }

    @Override
    public synchronized void close() {
        if (isOpen) {
            isOpen = false;
            long _ = NativeCalls.call(SystemCall.CLOSE, descriptor);
        }
    }
}
