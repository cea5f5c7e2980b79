package dev.lockstep.disk.sqlite;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A database that no program has open. A program that opens it has to wait until [#close].
///
/// The database is changed in place, because such a program has already resolved its name. If the node is killed or
/// loses power during a change, the next connection finds the old image or the new one.
public final class ExclusiveDatabase implements AutoCloseable {
    private final DatabaseFiles files;
    private final FileHandle main;

    private ExclusiveDatabase(DatabaseFiles files, FileHandle main) {
        this.files = files;
        this.main = main;
    }

    public DatabaseFiles files() {
        return files;
    }

    public FileHandle main() {
        return main;
    }

    /// Takes a write lease and SQLite's exclusive lock. Where the kernel grants no leases, only the lock protects
    /// the database.
    ///
    /// @return null if a program has the database open, or has changed it
    public static @Nullable ExclusiveDatabase tryOpen(DatabaseFiles files, DatabaseFiles.Stamps expected)
            throws IOException {
        FileHandle main = files.root().openWrite(files.path());
        boolean isAlone = false;
        try {
            isAlone = main.tryToHoldOffAll()
                    && main.tryLock(PageFile.PENDING_BYTE, PageFile.LOCK_BYTES, true)
                    && main.stamp().isSameInode(expected.main())
                    && files.stamps().equals(expected);
            return isAlone ? new ExclusiveDatabase(files, main) : null;
        } finally {
            if (!isAlone) {
                main.close();
            }
        }
    }

    /// Makes the main file an image, durably, and returns its stat data. Only the pages that differ are written.
    ///
    /// @param image must satisfy [DatabaseFiles#isImage]; null keeps the present image
    /// @throws IOException also if the space is refused; the database then keeps its image
    public DatabaseFiles.Stamps update(@Nullable FileHandle image, long mtimeNanos, Space space) throws IOException {
        fold(space);
        if (image != null) {
            writeJournal(image, space);
            fold(Space.RESERVED);
        }
        main.setMtime(mtimeNanos);
        return new DatabaseFiles.Stamps(main.stamp(), List.of());
    }

    /// Applies the companions to the main file, and removes them.
    private void fold(Space space) throws IOException {
        List<RelativePath> companions = new ArrayList<>();
        for (CompanionFile one : CompanionFile.ALL) {
            // Like SQLite, remove a companion whose header a power loss has destroyed.
            if (main.stamp().sizeBytes() > 0 ? files.stat(files.beside(one)) != null : files.has(one)) {
                companions.add(files.beside(one));
            }
        }
        if (companions.isEmpty()) {
            return;
        }
        files.root().fsyncDirectory(files.path().parent());
        // A power loss must not shorten the log once its pages are in the main file.
        files.syncLog();
        files.recover(main, space);
        main.fsync();
        for (RelativePath one : companions) {
            files.root().unlinkIfThere(one);
        }
        files.root().fsyncDirectory(files.path().parent());
    }

    /// SQLite cannot open a database whose journal it has no space to replay. The space for the added pages is
    /// therefore allocated before the journal takes effect.
    private void writeJournal(FileHandle image, Space space) throws IOException {
        Stamp stamp = main.stampWithLists();
        long addedBytes = Math.max(0, image.stamp().sizeBytes() - stamp.sizeBytes());
        BitSet differing = RollbackJournal.differingPages(main, image);
        space.reserve(RollbackJournal.sizeBytes(image, differing) + addedBytes);
        int mode = stamp.mode() & Attributes.MODE_MASK;
        RelativePath path = files.beside(CompanionFile.JOURNAL);
        try (FileHandle journal = files.root().createExclusive(path, mode & 0700)) {
            try {
                // The application must be able to replay the journal.
                boolean _ = journal.chown(stamp.owner(), stamp.group());
                boolean _ = journal.setLists(mode, Objects.requireNonNullElse(stamp.lists(), ""));
                journal.setMode(mode);
                allocate(stamp.sizeBytes() + addedBytes);
                RollbackJournal.write(journal, image, differing);
            } catch (IOException failure) {
                files.root().unlink(path);
                // Truncating a file frees the blocks that were allocated behind its end.
                main.truncate(stamp.sizeBytes());
                throw failure;
            }
        }
        if (stamp.sizeBytes() == 0) {
            // The journal takes effect only beside a file that is not empty.
            files.root().fsyncDirectory(files.path().parent());
            main.truncate(PageFile.BYTES_MIN);
        }
    }

    private void allocate(long sizeBytes) throws FolderException {
        try {
            if (sizeBytes > main.stamp().sizeBytes()) {
                main.allocate(sizeBytes);
            }
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.UNSUPPORTED);
        }
    }

    @Override
    public void close() {
        main.close();
    }
}
