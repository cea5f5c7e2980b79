package dev.lockstep.disk.sqlite;

import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The files that make up the SQLite database at a path. Thread-safe.
public record DatabaseFiles(FolderRoot root, RelativePath path) {
    /// SQLite resets the log's index by truncating it to this size.
    private static final int RESET_INDEX_BYTES = 3;

    /// The stat data that determine the image.
    ///
    /// @param logs the stat data of the journal and of the write-ahead log, unless they are missing or empty
    public record Stamps(Stamp main, List<Stamp> logs) {
        public Stream<Stamp> all() {
            return Stream.concat(Stream.of(main), logs.stream());
        }

        /// Returns a checksum that changes with the image, and with every write to the files.
        public long proofOf(Content image) {
            Checksum sum = new Checksum().add(image);
            all().forEach(one -> sum.add(one.sizeBytes()).add(one.mtimeNanos()).add(one.ctimeNanos()));
            return sum.value();
        }

        public long mtimeNanos() {
            return all().mapToLong(Stamp::mtimeNanos).max().orElseThrow();
        }
    }

    /// Returns whether a file of this size can consist of pages. This spares most files any further check.
    public static boolean isPossibleSize(long sizeBytes) {
        return sizeBytes > 0 && sizeBytes % PageFile.BYTES_MIN == 0;
    }

    public static boolean mayBeDatabase(Content content) {
        return content instanceof Content.File file && isPossibleSize(file.sizeBytes());
    }

    /// Returns whether a file that begins with these 18 or more bytes has SQLite's header, and consists of whole
    /// pages.
    public static boolean isImage(ByteBuffer header, long sizeBytes) {
        int pageBytes = PageFile.sizeIn(header);
        return pageBytes > 0 && sizeBytes % pageBytes == 0;
    }

    /// Returns whether the path has SQLite's header. A first transaction that exceeds SQLite's cache writes that header
    /// last, so the header of its journal counts too.
    public boolean exists() throws IOException {
        try (FileHandle file = open(path)) {
            ByteBuffer header = PageFile.header(file);
            return file != null
                    && (PageFile.sizeIn(header) > 0
                            || (file.stamp().sizeBytes() > 0
                                    && header.getLong(0) == 0
                                    && RollbackJournal.hasMagic(header(CompanionFile.JOURNAL))));
        }
    }

    /// Returns whether the main file has all the pages that its header counts.
    public boolean isComplete() throws IOException {
        try (FileHandle file = root.openRead(path)) {
            return PageFile.isComplete(PageFile.header(file), file.stamp().sizeBytes());
        }
    }

    /// Returns whether a companion has pages, so that the main file may differ from the image.
    public boolean hasDataBeside() throws IOException {
        try (FileHandle log = open(beside(CompanionFile.WAL))) {
            return (log != null && WriteAheadLog.hasFrames(log))
                    || RollbackJournal.isBegun(header(CompanionFile.JOURNAL));
        }
    }

    /// Returns whether a program is in the middle of a transaction that writes.
    public boolean isInTransaction() throws IOException {
        try (FileHandle main = root.openRead(path);
                FileHandle index = open(beside(CompanionFile.WAL_INDEX))) {
            // With locking_mode=EXCLUSIVE, a program keeps its locks between two transactions.
            return (index != null && index.isLockRefused(WriteAheadLog.WRITER_BYTE, 1, false))
                    || (main.isLockRefused(PageFile.RESERVED_BYTE, 1, false)
                            && RollbackJournal.isBegun(header(CompanionFile.JOURNAL)));
        }
    }

    /// Returns whether a program uses the database in WAL mode, but has its log elsewhere. That happens if a container
    /// mounts only the main file.
    public boolean isLogElsewhere() throws IOException {
        try (FileHandle main = root.openRead(path)) {
            return PageFile.isInWalMode(PageFile.header(main))
                    && main.isLockRefused(PageFile.SHARED_FIRST_BYTE, PageFile.SHARED_BYTES, true)
                    && stat(beside(CompanionFile.WAL)) == null;
        }
    }

    /// Returns whether a program may be changing the main file, and no companion beside it could undo that. The
    /// program's journal is then in memory, or in a container.
    boolean isWrittenWithoutJournal(FileHandle main) throws IOException {
        return main.isLockRefused(
                        PageFile.SHARED_FIRST_BYTE, PageFile.SHARED_BYTES, PageFile.isInWalMode(PageFile.header(main)))
                && stat(beside(CompanionFile.JOURNAL)) == null
                && stat(beside(CompanionFile.WAL)) == null;
    }

    ByteBuffer header(CompanionFile companion) throws IOException {
        try (FileHandle file = open(beside(companion))) {
            return PageFile.header(file);
        }
    }

    public Stamps stamps() throws IOException {
        Stamp main = stat(path);
        if (main == null) {
            throw FolderException.of(Errno.NOT_FOUND, "find", path);
        }
        return new Stamps(
                main,
                Stream.of(stat(beside(CompanionFile.JOURNAL)), stat(beside(CompanionFile.WAL)))
                        .<Stamp>flatMap(Stream::ofNullable)
                        .filter(log -> log.sizeBytes() > 0)
                        .toList());
    }

    public List<RelativePath> companions() throws IOException {
        List<RelativePath> found = new ArrayList<>();
        for (CompanionFile one : CompanionFile.ALL) {
            if (has(one)) {
                found.add(beside(one));
            }
        }
        return found;
    }

    /// Returns whether the file with the companion's name is SQLite's. It must have SQLite's format. Beside a
    /// database, it may also be empty or zeroed.
    public boolean has(CompanionFile companion) throws IOException {
        try (FileHandle file = open(beside(companion))) {
            ByteBuffer header = PageFile.header(file);
            if (file == null || hasFormat(companion, header)) {
                return file != null;
            }
            boolean isBlank = header.getLong(0) == 0
                    || (companion == CompanionFile.WAL_INDEX && file.stamp().sizeBytes() == RESET_INDEX_BYTES);
            try (FileHandle main = isBlank ? open(path) : null) {
                // A power loss during the first transaction can leave a journal of zeros.
                boolean isFirst = main != null
                        && main.stamp().sizeBytes() == 0
                        && file.stamp().sizeBytes() > 0;
                return isFirst || PageFile.sizeIn(PageFile.header(main)) > 0;
            }
        }
    }

    private static boolean hasFormat(CompanionFile companion, ByteBuffer header) {
        return switch (companion) {
            case JOURNAL -> RollbackJournal.hasMagic(header) || RollbackJournal.isBegun(header);
            case WAL -> WriteAheadLog.hasMagic(header);
            case WAL_INDEX -> header.order(ByteOrder.nativeOrder()).getInt(0) == WriteAheadLog.VERSION;
        };
    }

    /// Returns whether a program is known to have the database open for writing.
    public boolean isOpen() throws IOException {
        try (FileHandle file = root.openRead(path)) {
            return file.hasOpenWriters();
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.PERMISSION, Errno.UNSUPPORTED);
            return false;
        }
    }

    /// Returns whether a lease shows that a program has the database open, even if only for reading.
    public boolean isOpenInAnyMode() throws IOException {
        try (FileHandle file = root.openRead(path)) {
            return !file.tryToHoldOffAll();
        }
    }

    /// Applies the companions to the database or to a copy of it. SQLite ignores the companions of an empty file.
    void recover(FileHandle target, Space space) throws IOException {
        try (FileHandle journal = open(beside(CompanionFile.JOURNAL));
                FileHandle log = open(beside(CompanionFile.WAL))) {
            if (journal != null && target.stamp().sizeBytes() > 0) {
                RollbackJournal.replay(journal, target, space);
            }
            if (log != null && target.stamp().sizeBytes() > 0) {
                WriteAheadLog.replay(log, target, space);
            }
        }
    }

    /// Makes the transactions in the log durable, which SQLite may not have done yet.
    void syncLog() throws IOException {
        try (FileHandle log = open(beside(CompanionFile.WAL))) {
            if (log != null) {
                log.datasync();
            }
        }
    }

    /// Returns the path of a companion. If its name would be too long, the result is the directory, which no
    /// method takes for a file.
    RelativePath beside(CompanionFile companion) {
        return companion.beside(path.name()).map(path.parent()::child).orElse(path.parent());
    }

    @Nullable
    FileHandle open(RelativePath file) throws IOException {
        try {
            return stat(file) == null ? null : root.openRead(file);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND);
            return null;
        }
    }

    @Nullable
    Stamp stat(RelativePath file) throws IOException {
        Stamp stamp = root.stat(file);
        return stamp == null || stamp.kind() != Kind.FILE ? null : stamp;
    }
}
