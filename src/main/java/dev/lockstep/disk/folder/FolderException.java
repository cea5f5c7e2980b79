package dev.lockstep.disk.folder;

import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.List;

/// Thrown if the kernel or the disk refuses a file operation.
public final class FolderException extends IOException {
    private final Errno errno;
    private final int number;

    private FolderException(Errno errno, int number, String message) {
        super(message);
        this.errno = errno;
        this.number = number;
    }

    /// @param number the `errno` of the failed system call, `> 0`
    static FolderException of(int number, String operation, Object path) {
        Errno errno = Errno.of(number);
        return new FolderException(
                errno, number, operation + " " + path + ": " + errno.text() + " (errno " + number + ")");
    }

    /// Creates an exception for a failure that does not come from the kernel, but from Lockstep or a simulated
    /// disk.
    public static FolderException of(Errno errno, String operation, Object path) {
        return new FolderException(errno, 0, operation + " " + path + ": " + errno.text());
    }

    public Errno errno() {
        return errno;
    }

    public void rethrowUnless(Errno... handled) throws FolderException {
        if (!List.of(handled).contains(errno)) {
            throw this;
        }
    }

    /// Returns the reason without the operation and the path, for output that already shows the path.
    public String reason() {
        return errno.text() + (number == 0 ? "" : " (errno " + number + ")");
    }
}
