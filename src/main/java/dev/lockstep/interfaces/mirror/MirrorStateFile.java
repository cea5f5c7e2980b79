package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// The append-only file of a mirror's [StateRecord]s. Not thread-safe.
final class MirrorStateFile {
    private static final RelativePath FILE = RelativePath.of("mirror-state-1");
    private static final RelativePath NEXT = RelativePath.of("mirror-state-1.next");
    private static final int GROWTH_BYTES_MIN = 1 << 20;

    private final FolderRoot directory;

    /// The length of the valid records, and the length of the first one.
    private long sizeBytes;

    private long firstBytes;

    MirrorStateFile(FolderRoot directory) {
        this.directory = directory;
    }

    static boolean isIn(Path directory) {
        return Stream.of(FILE, NEXT).anyMatch(name -> Files.exists(directory.resolve(name.toString())));
    }

    boolean exists() throws IOException {
        return directory.stat(FILE) != null;
    }

    /// Reads the records up to the first damaged one, and returns whether that was the whole file.
    boolean replay(Consumer<StateRecord> action) throws IOException {
        try (FileHandle file = directory.openRead(FILE)) {
            FileInput in = new FileInput(file);
            for (Optional<StateRecord> next = StateRecord.read(in); next.isPresent(); next = StateRecord.read(in)) {
                action.accept(next.get());
                sizeBytes = in.offset;
                firstBytes = firstBytes == 0 ? sizeBytes : firstBytes;
            }
            return sizeBytes == file.stamp().sizeBytes();
        }
    }

    /// Appends a record, which replaces any damaged end of the file.
    void append(StateRecord record, boolean syncs) throws IOException {
        try (FileHandle file = directory.openWrite(FILE)) {
            long end = write(record, file, sizeBytes);
            if (file.stamp().sizeBytes() > end) {
                file.truncate(end);
            }
            if (syncs) {
                file.datasync();
            }
            sizeBytes = end;
        }
    }

    boolean isWorthCompacting() {
        return sizeBytes > 2 * firstBytes + GROWTH_BYTES_MIN;
    }

    /// Atomically and durably replaces all records with one.
    void replace(StateRecord record) throws IOException {
        directory.unlinkIfThere(NEXT);
        long end;
        try (FileHandle file = directory.createExclusive(NEXT, 0600)) {
            end = write(record, file, 0);
            file.fsync();
        }
        directory.rename(NEXT, directory, FILE, RenameMode.REPLACE);
        sizeBytes = end;
        firstBytes = end;
        directory.fsyncDirectory(RelativePath.ROOT);
    }

    /// @return the offset at which the record ends
    private static long write(StateRecord record, FileHandle file, long start) throws IOException {
        AtomicLong offset = new AtomicLong(start);
        OutputStream out = new BufferedOutputStream(new OutputStream() {
            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                file.write(ByteBuffer.wrap(bytes, from, length), offset.getAndAdd(length));
            }
        });
        record.writeTo(out);
        out.flush();
        return offset.get();
    }

    /// A buffered stream that knows how many bytes it has delivered.
    private static final class FileInput extends InputStream {
        private final FileHandle file;
        private final ByteBuffer buffer = ByteBuffer.allocate(1 << 16).flip();
        private long offset;

        FileInput(FileHandle file) {
            this.file = file;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int from, int length) throws IOException {
            if (!buffer.hasRemaining()) {
                int _ = file.read(buffer.clear(), offset);
                buffer.flip();
            }
            int count = Math.min(length, buffer.remaining());
            buffer.get(target, from, count);
            offset += count;
            return count == 0 && length > 0 ? -1 : count;
        }
    }
}
