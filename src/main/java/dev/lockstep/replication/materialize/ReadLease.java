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

/// A read lease on a file. Until it is closed, a program that opens the file for writing is blocked, or gets
/// EAGAIN if it opens without blocking. So take a lease on a file under its own name only if the file is about to
/// be moved or removed, or was open before. Where the system refuses leases, open files may go unnoticed: see
/// [DoubtfulFiles].
final class ReadLease implements AutoCloseable {
    private final Content content;
    private final @Nullable FileHandle file;
    private final boolean isBusy;

    /// @param content the expected content; only regular files are leased
    ReadLease(Location at, Content content) throws IOException {
        this(at, content, false);
    }

    /// @param isFound whether a regular file was found there a moment ago
    ReadLease(Location at, Content content, boolean isFound) throws IOException {
        this.content = content;
        file = !(content instanceof Content.File)
                ? null
                : isFound ? at.root().openFound(at.path()) : at.root().openRead(at.path());
        isBusy = file != null && !tryLease(file);
    }

    /// The state of a file that was taken out of the folder.
    enum State {
        AS_EXPECTED,
        /// No program has it open for writing, but it is too large to be read at once: see [DoubtfulFiles].
        UNREAD,
        /// It seems as expected, but there is no lease: see [DoubtfulFiles].
        DOUBTFUL,
        /// A program has it open for writing.
        OPEN,
        CHANGED;

        boolean mayStayOut() {
            return this == AS_EXPECTED || this == UNREAD || this == DOUBTFUL;
        }
    }

    /// @param at outside the folder, where no program opens the file by its name
    static State stateOf(Location at, Content content) throws IOException {
        try (ReadLease lease = new ReadLease(at, content)) {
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
            if (refused.errno() != Errno.PERMISSION && refused.errno() != Errno.UNSUPPORTED) {
                throw refused;
            }
            return true;
        }
    }

    /// Makes later writes through a memory mapping change the stamp. For a large file this takes too long and is
    /// only begun: some of its pages may need another attempt.
    private static void exposeMappedWrites(FileHandle file) throws FolderException {
        long sizeBytes = file.stamp().sizeBytes();
        if (sizeBytes > Staging.PROMPT_BYTES_MAX) {
            file.beginToSync();
        } else {
            file.exposeMappedWrites(0, sizeBytes);
        }
    }

    /// Whether a program has the file open for writing.
    boolean isBusy() {
        return isBusy;
    }

    /// False if the system has refused the lease: a program may have the file open unnoticed.
    boolean isCertain() {
        return isBusy || file == null || file.isLeased();
    }

    private static boolean isLarge(Content content) {
        return content instanceof Content.File file && file.sizeBytes() > Staging.PROMPT_BYTES_MAX;
    }

    /// Whether a program is blocked while opening the file for writing.
    boolean hasBlockedWriter() throws IOException {
        return file != null && file.isAwaited();
    }

    /// Whether a small file has the expected content; larger ones are not read. An unchanged stamp is not enough:
    /// a program may have written to the file and restored its mtime.
    private boolean isAsExpected() {
        if (file == null || !(content instanceof Content.File expected) || isLarge(content)) {
            return true;
        }
        try {
            return file.stamp().sizeBytes() == expected.sizeBytes()
                    && FileDigests.of(file, expected.sizeBytes()).equals(expected.digest());
        } catch (IOException unreadable) {
            // The disk fails; that is no change by a program.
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
