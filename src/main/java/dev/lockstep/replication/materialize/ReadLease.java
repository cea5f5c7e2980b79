package dev.lockstep.replication.materialize;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A read lease on a file (see F_SETLEASE in fcntl(2)), which detects programs that have the file open for
/// writing.
///
/// While the lease is held, a program that opens the file for writing is blocked, or gets EAGAIN if it uses
/// O_NONBLOCK. Therefore, avoid leases on files in the folder. Take one only if the file is about to be moved or
/// removed, or was found open before. If the kernel refuses leases, an open file may go unnoticed: see
/// [DoubtfulFiles].
final class ReadLease implements AutoCloseable {
    private final Content content;
    private final @Nullable FileHandle file;
    private final boolean isBusy;

    /// @param content the expected content; only regular files are leased
    ReadLease(Location at, Content content) throws IOException {
        this(at, content, false);
    }

    /// @param isFound whether the caller has just found a regular file at this location
    ReadLease(Location at, Content content, boolean isFound) throws IOException {
        this.content = content;
        file = !(content instanceof Content.File)
                ? null
                : isFound ? at.root().openFound(at.path()) : at.root().openRead(at.path());
        isBusy = file != null && !tryLease(file);
    }

    /// The state of a file that was moved out of the folder.
    enum State {
        AS_EXPECTED,
        /// No program has the file open for writing, but the file is too large to verify immediately.
        /// [DoubtfulFiles] verifies the file in the background.
        UNREAD,
        /// The file seems unchanged, but the kernel refused the lease. [DoubtfulFiles] watches the file in
        /// case a program still writes to it.
        DOUBTFUL,
        /// A program has the file open for writing.
        OPEN,
        CHANGED;

        boolean mayStayOut() {
            return this == AS_EXPECTED || this == UNREAD || this == DOUBTFUL;
        }
    }

    /// Checks whether a file that was moved out of the folder has changed or is still open for writing.
    ///
    /// @param at a location outside the folder, where no program opens the file by name
    static State stateOf(Location at, Content content) throws IOException {
        try (ReadLease lease = new ReadLease(at, content, true)) {
            if (lease.isBusy) {
                return State.OPEN;
            }
            if (!lease.isAsExpected() || lease.hasBlockedWriter()) {
                return State.CHANGED;
            }
            if (!lease.isCertain()) {
                return State.DOUBTFUL;
            }
            return isLarge(content) ? State.UNREAD : State.AS_EXPECTED;
        }
    }

    static boolean isOpen(Location at, Content content) throws IOException {
        try (ReadLease lease = new ReadLease(at, content)) {
            return lease.isBusy;
        }
    }

    private static boolean tryLease(FileHandle file) throws IOException {
        try {
            boolean isLeased = file.tryToHoldOffWriters();
            if (!isLeased) {
                exposeMappedWrites(file);
            }
            return isLeased;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.PERMISSION, Errno.UNSUPPORTED);
            return true;
        }
    }

    /// Writes back the file's dirty pages, so that a later write through a memory mapping changes the stat data.
    /// For a large file, this method only starts the writeback, because waiting would take too long. Some pages
    /// of a large file may therefore need another call.
    private static void exposeMappedWrites(FileHandle file) throws FolderException {
        long sizeBytes = file.stamp().sizeBytes();
        if (sizeBytes > Staging.PROMPT_BYTES_MAX) {
            file.beginToSync();
        } else {
            file.exposeMappedWrites(0, sizeBytes);
        }
    }

    /// Returns whether a program has the file open for writing.
    boolean isBusy() {
        return isBusy;
    }

    /// Returns false if the kernel has refused the lease. A program may then have the file open without being
    /// detected.
    boolean isCertain() {
        return isBusy || file == null || file.isLeased();
    }

    private static boolean isLarge(Content content) {
        return content instanceof Content.File file && file.sizeBytes() > Staging.PROMPT_BYTES_MAX;
    }

    /// Returns whether the lease is blocking a program that is trying to open the file for writing.
    boolean hasBlockedWriter() throws IOException {
        return file != null && file.isAwaited();
    }

    /// Returns whether a small file has the expected content. Larger files are not read, and count as unchanged.
    /// Comparing the stat data is not enough, because a program may have written to the file and restored its
    /// mtime.
    private boolean isAsExpected() {
        if (file == null || !(content instanceof Content.File expected) || isLarge(content)) {
            return true;
        }
        try {
            return file.stamp().sizeBytes() == expected.sizeBytes()
                    && FileDigests.of(file, expected.sizeBytes()).equals(expected.digest());
        } catch (IOException unreadable) {
            // A read error is a disk fault, and does not mean that a program has changed the file.
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
