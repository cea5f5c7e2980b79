package dev.lockstep.disk.sqlite;

import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// Copies the image of a database that programs may be using. It changes none of the database's files.
///
/// The copy is optimistic, and is checked afterwards. There are two cases in which it is a committed state:
///
/// - The write-ahead log has kept its header, so it was not restarted. A checkpoint may have changed the main file
///   during the copy, but only with pages that the log still has, and the log is read after the main file.
/// - The main file is unchanged. If it is in the middle of a commit, its journal rolls the copy back.
public final class Capture {
    /// The lock of the first reader in the log's index. While it is held, no checkpoint writes to the main file.
    private static final int FIRST_READER_BYTE = 123;

    private static final int SLICE_BYTES = 256 << 10;

    private final DatabaseFiles files;
    private final Predicate<Stamp> isSettled;

    /// @param isSettled whether the next write to a file with this stat data would change the stat data
    public Capture(DatabaseFiles files, Predicate<Stamp> isSettled) {
        this.files = files;
        this.isSettled = isSettled;
    }

    public DatabaseFiles files() {
        return files;
    }

    /// Writes the image to an empty file, and makes its transactions durable in the database.
    ///
    /// @param mayLock whether SQLite's read locks may be taken, and then whether they may be kept any longer.
    ///     They delay checkpoints, and commits in the rollback modes
    /// @return the stat data from before the copy, or empty if a program has interfered
    public Optional<DatabaseFiles.Stamps> into(FileHandle image, BooleanSupplier mayLock) throws IOException {
        DatabaseFiles.Stamps before;
        try (FileHandle main = files.root().openRead(files.path());
                FileHandle index = files.open(files.beside(CompanionFile.WAL_INDEX))) {
            boolean isLocked = mayLock.getAsBoolean()
                    && main.tryLock(PageFile.SHARED_FIRST_BYTE, PageFile.SHARED_BYTES, false)
                    && (index == null || index.tryLock(FIRST_READER_BYTE, 1, false));
            before = files.stamps();
            boolean isStill = (isLocked && index == null) || isSettled.test(before.main());
            List<ByteBuffer> headers = headers();
            if (!isStill && !WriteAheadLog.isValid(headers.getLast())) {
                return Optional.empty();
            }
            try {
                if (!copy(main, image, () -> !isLocked || mayLock.getAsBoolean())) {
                    return Optional.empty();
                }
                files.recover(image);
            } catch (IOException failure) {
                if (files.stamps().equals(before)) {
                    throw failure;
                }
                return Optional.empty();
            }
            if (!main.stamp().isSameInode(before.main()) || !isUndisturbed(before, headers)) {
                return Optional.empty();
            }
        }
        try (FileHandle main = files.root().openRead(files.path())) {
            main.fsync();
        }
        files.root().fsyncDirectory(files.path().parent());
        return Optional.of(before);
    }

    private boolean isUndisturbed(DatabaseFiles.Stamps before, List<ByteBuffer> headers) throws IOException {
        List<ByteBuffer> headersNow = headers();
        DatabaseFiles.Stamps now = files.stamps();
        if (RollbackJournal.hasMagic(headers.getFirst())) {
            return now.equals(before) && headersNow.equals(headers);
        }
        return headersNow.getLast().equals(headers.getLast())
                && (WriteAheadLog.isValid(headers.getLast())
                        ? now.main().isSameInode(before.main())
                        : now.main().equals(before.main()));
    }

    /// Returns the headers of the journal and of the write-ahead log.
    private List<ByteBuffer> headers() throws IOException {
        try (FileHandle journal = files.open(files.beside(CompanionFile.JOURNAL));
                FileHandle log = files.open(files.beside(CompanionFile.WAL))) {
            return List.of(PageFile.header(journal), PageFile.header(log));
        }
    }

    private static boolean copy(FileHandle main, FileHandle image, BooleanSupplier mayContinue) throws IOException {
        ByteBuffer slice = ByteBuffer.allocate(Math.clamp(main.stamp().sizeBytes(), 1, SLICE_BYTES));
        for (long at = 0; main.read(slice.clear(), at) > 0; at += slice.limit()) {
            image.write(slice.flip(), at);
            if (!mayContinue.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }
}
