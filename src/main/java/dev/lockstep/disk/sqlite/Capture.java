package dev.lockstep.disk.sqlite;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.failure.Io;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Copies the image of a database that programs may be using. It changes none of the database's files, and blocks.
///
/// The copy is optimistic, and is checked afterwards. There are two cases in which it is a committed state:
///
/// - The write-ahead log has kept its header, so it was not restarted. A checkpoint may have changed the main file
///   during the copy, but only with pages that the log still has, and the log is read after the main file.
/// - The main file is unchanged. If it is in the middle of a commit, its journal rolls the copy back.
///
/// If the check fails, a further *pass* compares the copy with the main file, and writes only the blocks that differ.
/// The last pass takes SQLite's read locks, which delay checkpoints, and commits in the rollback modes.
public final class Capture {
    private static final int UNLOCKED_PASSES = 3;
    private static final long LOCK_NANOS_MAX = 2_000_000_000;
    /// A transaction or a lock is awaited for about a second.
    private static final int POLLS_MAX = 1000;

    private static final long POLL_NANOS = 1_000_000;
    /// The pause between two passes, which exceeds the tick of the file system's clock.
    private static final long PAUSE_NANOS = 10_000_000;

    private static final int SLICE_BYTES = 64 << 10;
    private static final int BLOCK_BYTES = 4096;

    private final DatabaseFiles files;
    private final Predicate<Stamp> isSettled;
    private final LongSupplier clock;

    public sealed interface Answer {}

    /// @param stamps the stat data from before the last pass
    /// @param isAfterTransaction whether the transaction that was open when the capture began has ended before the
    ///     copy, or there was none
    public record Copied(DatabaseFiles.Stamps stamps, boolean isAfterTransaction) implements Answer {}

    /// Why the database has no image at present.
    public enum Hindrance implements Answer {
        /// The file has fewer pages than its header counts, or has no header.
        INCOMPLETE,
        /// A program may be changing the file, and keeps its journal or log elsewhere.
        NO_JOURNAL,
        /// A program has changed the file during every pass, and has kept or ignored SQLite's locks.
        DISTURBED
    }

    /// @param isSettled whether the next write to a file with this stat data would change the stat data
    /// @param clock a monotonic clock, in nanoseconds
    public Capture(DatabaseFiles files, Predicate<Stamp> isSettled, LongSupplier clock) {
        this.files = files;
        this.isSettled = isSettled;
        this.clock = clock;
    }

    /// Writes the image to an empty file, and makes its transactions durable in the database.
    public Answer into(FileHandle image, Space space) throws IOException {
        boolean isAfterTransaction = await(() -> !files.isInTransaction());
        try (FileHandle main = files.root().openRead(files.path())) {
            if (!await(() -> !files.isWrittenWithoutJournal(main))) {
                return Hindrance.NO_JOURNAL;
            }
            // The second check is for a checkpoint that has completed the file and removed its log meanwhile.
            if (!files.isComplete() && !files.hasDataBeside() && !files.isComplete()) {
                return Hindrance.INCOMPLETE;
            }
        }
        for (int pass = 0; pass <= UNLOCKED_PASSES; pass++) {
            Optional<DatabaseFiles.Stamps> stamps = pass(image, space, pass == UNLOCKED_PASSES);
            if (stamps.isPresent()) {
                long sizeBytes = image.stamp().sizeBytes();
                boolean isRolledBack = sizeBytes == 0 && stamps.get().main().sizeBytes() > 0;
                if (!isRolledBack && !PageFile.isComplete(PageFile.header(image), sizeBytes)) {
                    return Hindrance.INCOMPLETE;
                }
                sync();
                return new Copied(stamps.get(), isAfterTransaction);
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return Hindrance.DISTURBED;
    }

    private static boolean await(Io.Supplier<Boolean> condition) throws IOException {
        for (int poll = 0; poll < POLLS_MAX; poll++) {
            if (condition.get()) {
                return true;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return false;
    }

    /// @return the stat data from before the pass, or empty if a program has interfered
    private Optional<DatabaseFiles.Stamps> pass(FileHandle image, Space space, boolean locks) throws IOException {
        try (FileHandle main = files.root().openRead(files.path());
                FileHandle index = files.open(files.beside(CompanionFile.WAL_INDEX))) {
            space.reserve(Math.max(0, main.stamp().sizeBytes() - image.stamp().sizeBytes()));
            if (locks && !await(() -> tryToLock(main, index))) {
                return Optional.empty();
            }
            long endNanos = clock.getAsLong() + LOCK_NANOS_MAX;
            DatabaseFiles.Stamps before = files.stamps();
            boolean isStill = (locks && index == null) || isSettled.test(before.main());
            boolean isUnfinished = files.isWrittenWithoutJournal(main);
            List<ByteBuffer> headers = headers();
            // A writer that has its reserved lock beside our read lock cannot have changed the main file yet.
            boolean isJournalUnused = locks && index == null && main.isLockRefused(PageFile.RESERVED_BYTE, 1, false);
            try {
                if (!update(image, main, () -> !locks || clock.getAsLong() - endNanos < 0)) {
                    return Optional.empty();
                }
                if (!isJournalUnused) {
                    files.recover(image, space);
                }
            } catch (IOException failure) {
                if (ErrorCode.of(failure) == ErrorCode.NO_SPACE
                        || files.stamps().equals(before)) {
                    throw failure;
                }
                return Optional.empty();
            }
            boolean isWhole = main.stamp().isSameInode(before.main())
                    && !isUnfinished
                    && (isStill || WriteAheadLog.isValid(headers.getLast()))
                    && (isJournalUnused ? files.stamps().main().equals(before.main()) : isUndisturbed(before, headers));
            return isWhole ? Optional.of(before) : Optional.empty();
        }
    }

    /// Like SQLite's own readers, this takes the pending byte first, so that it does not starve a waiting writer.
    private static boolean tryToLock(FileHandle main, @Nullable FileHandle index) throws IOException {
        return main.tryLock(PageFile.PENDING_BYTE, 1, false)
                && main.tryLock(PageFile.SHARED_FIRST_BYTE, PageFile.SHARED_BYTES, false)
                && (index == null || index.tryLock(WriteAheadLog.FIRST_READER_BYTE, 1, false));
    }

    private boolean isUndisturbed(DatabaseFiles.Stamps before, List<ByteBuffer> headers) throws IOException {
        List<ByteBuffer> headersNow = headers();
        DatabaseFiles.Stamps now = files.stamps();
        if (RollbackJournal.hasMagic(headers.getFirst())) {
            return now.equals(before) && headersNow.equals(headers);
        }
        return WriteAheadLog.start(headersNow.getLast()).equals(WriteAheadLog.start(headers.getLast()))
                && (WriteAheadLog.isValid(headers.getLast())
                        ? now.main().isSameInode(before.main())
                        : now.main().equals(before.main()));
    }

    /// Returns the headers of the journal and of the write-ahead log.
    private List<ByteBuffer> headers() throws IOException {
        return List.of(files.header(CompanionFile.JOURNAL), files.header(CompanionFile.WAL));
    }

    /// Gives the image the bytes of the main file.
    ///
    /// @return false if `mayContinue` has ended the work
    private static boolean update(FileHandle image, FileHandle main, BooleanSupplier mayContinue) throws IOException {
        long sizeBytes = main.stamp().sizeBytes();
        long copiedBytes = image.stamp().sizeBytes();
        if (copiedBytes > sizeBytes) {
            image.truncate(sizeBytes);
        }
        ByteBuffer now = ByteBuffer.allocate(Math.clamp(sizeBytes, 1, SLICE_BYTES));
        ByteBuffer then = ByteBuffer.allocate(now.capacity());
        for (long at = 0; at < sizeBytes && main.read(now.clear(), at) > 0; at += now.limit()) {
            now.flip().limit((int) Math.min(now.limit(), sizeBytes - at));
            if (at >= copiedBytes || image.read(then.clear(), at) < now.limit()) {
                image.write(now, at);
            } else if (!then.flip().equals(now)) {
                writeDifferences(image, at, now, then);
            }
            if (!mayContinue.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }

    private static void writeDifferences(FileHandle image, long offset, ByteBuffer now, ByteBuffer then)
            throws IOException {
        for (int at = 0; at < now.limit(); at += BLOCK_BYTES) {
            ByteBuffer block = now.slice(at, Math.min(BLOCK_BYTES, now.limit() - at));
            if (!block.equals(then.slice(at, block.limit()))) {
                image.write(block, offset + at);
            }
        }
    }

    private void sync() throws IOException {
        files.syncLog();
        try (FileHandle main = files.root().openRead(files.path())) {
            main.fsync();
        }
        files.root().fsyncDirectory(files.path().parent());
    }
}
