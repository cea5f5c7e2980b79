package dev.lockstep.disk.sqlite;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.util.ArrayList;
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
    public DatabaseFiles.Stamps update(@Nullable FileHandle image, long mtimeNanos) throws IOException {
        fold();
        if (image != null) {
            writeJournal(image);
            fold();
        }
        main.setMtime(mtimeNanos);
        return new DatabaseFiles.Stamps(main.stamp(), List.of());
    }

    /// Applies the companions to the main file, and removes them.
    private void fold() throws IOException {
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
        files.recover(main);
        main.fsync();
        for (RelativePath one : companions) {
            files.root().unlinkIfThere(one);
        }
        files.root().fsyncDirectory(files.path().parent());
    }

    private void writeJournal(FileHandle image) throws IOException {
        Stamp stamp = main.stampWithLists();
        int mode = stamp.mode() & Attributes.MODE_MASK;
        try (FileHandle journal = files.root().createExclusive(files.beside(CompanionFile.JOURNAL), mode & 0700)) {
            // The application must be able to replay the journal.
            boolean _ = journal.chown(stamp.owner(), stamp.group());
            boolean _ = journal.setLists(mode, Objects.requireNonNullElse(stamp.lists(), ""));
            journal.setMode(mode);
            RollbackJournal.write(journal, main, image);
        }
        if (stamp.sizeBytes() == 0) {
            // The journal takes effect only beside a file that is not empty.
            files.root().fsyncDirectory(files.path().parent());
            main.truncate(PageFile.BYTES_MIN);
        }
    }

    @Override
    public void close() {
        main.close();
    }
}
