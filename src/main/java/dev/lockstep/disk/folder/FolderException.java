package dev.lockstep.disk.folder;

import dev.lockstep.disk.linux.Errno;
import java.io.IOException;

/// The kernel or the disk refused an operation.
public final class FolderException extends IOException {
    private final Errno errno;
    private final int number;

    private FolderException(Errno errno, int number, String message) {
        super(message);
        this.errno = errno;
        this.number = number;
    }

    /// @param number `errno` of the failed call, `> 0`
    static FolderException of(int number, String operation, Object path) {
        Errno errno = Errno.of(number);
        return new FolderException(
                errno, number, operation + " " + path + ": " + errno.text() + " (errno " + number + ")");
    }

    /// For refusals by Lockstep itself and by simulated disks.
    public static FolderException of(Errno errno, String operation, Object path) {
        return new FolderException(errno, 0, operation + " " + path + ": " + errno.text());
    }

    public Errno errno() {
        return errno;
    }

    /// Without operation and path, for people who see the path anyway.
    public String reason() {
        return errno.text() + (number == 0 ? "" : " (errno " + number + ")");
    }
}
