package dev.lockstep.disk.folder;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.disk.linux.Errno;
import java.util.List;

/// Thrown if the kernel or the disk refuses a file operation.
public final class FolderException extends CodedException {
    private final Errno errno;

    private FolderException(Errno errno, String subject, String reason) {
        super(errno == Errno.NO_SPACE ? ErrorCode.NO_SPACE : ErrorCode.OTHER, subject + ": " + reason, reason);
        this.errno = errno;
    }

    /// @param number the `errno` of the failed system call, `> 0`
    static FolderException of(int number, String operation, Object path) {
        Errno errno = Errno.of(number);
        return new FolderException(errno, operation + " " + path, errno.text() + " (errno " + number + ")");
    }

    /// Creates an exception for a failure that does not come from the kernel, but from Lockstep or a simulated
    /// disk.
    public static FolderException of(Errno errno, String operation, Object path) {
        return new FolderException(errno, operation + " " + path, errno.text());
    }

    public Errno errno() {
        return errno;
    }

    /// Throws this exception again, unless it has one of the reasons that the caller handles.
    public void rethrowUnless(Errno... handled) throws FolderException {
        if (!List.of(handled).contains(errno)) {
            throw this;
        }
    }

    /// Returns the reason without the operation and the path, for output that already shows the path.
    public String reason() {
        return detail();
    }
}
