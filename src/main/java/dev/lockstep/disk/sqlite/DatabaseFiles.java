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

    /// Returns whether the path is a database, or a file whose first transaction has not written the header yet.
    public boolean exists() throws IOException {
        try (FileHandle file = open(path)) {
            ByteBuffer header = PageFile.header(file);
            return file != null
                    && (PageFile.sizeIn(header) > 0
                            || file.stamp().sizeBytes() == 0
                            || (header.getLong(0) == 0 && has(CompanionFile.JOURNAL)));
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
            Stamp stamp = isBlank ? stat(path) : null;
            try (FileHandle main = stamp != null && stamp.sizeBytes() > 0 ? open(path) : null) {
                return stamp != null && (stamp.sizeBytes() == 0 || PageFile.sizeIn(PageFile.header(main)) > 0);
            }
        }
    }

    private static boolean hasFormat(CompanionFile companion, ByteBuffer header) {
        return switch (companion) {
            case JOURNAL -> RollbackJournal.hasMagic(header);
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
    void recover(FileHandle target) throws IOException {
        try (FileHandle journal = open(beside(CompanionFile.JOURNAL));
                FileHandle log = open(beside(CompanionFile.WAL))) {
            if (journal != null && target.stamp().sizeBytes() > 0) {
                RollbackJournal.replay(journal, target);
            }
            if (log != null && target.stamp().sizeBytes() > 0) {
                WriteAheadLog.replay(log, target);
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
