package dev.lockstep.disk.sqlite;

import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Replays a write-ahead log (section 4).
final class WriteAheadLog {
    /// The version of the formats of the log and of its index.
    static final int VERSION = 3_007_000;

    /// The bytes of the log's index that the writer and the first reader lock. While the first reader has its lock, no
    /// checkpoint writes to the main file.
    static final int WRITER_BYTE = 120;

    static final int FIRST_READER_BYTE = 123;

    private static final int MAGIC = 0x377f0682;
    private static final int HEADER_BYTES = 32;
    private static final int FRAME_HEADER_BYTES = 24;

    // The offsets of the fields in the log's header. The checksum covers the fields before it.
    private static final int MAGIC_AT = 0;
    private static final int VERSION_AT = 4;
    private static final int PAGE_SIZE_AT = 8;
    private static final int SALTS_AT = 16;
    private static final int CHECKSUM_AT = 24;

    // The offsets of the fields in a frame's header. The checksum covers the fields before the salts, and the page.
    private static final int FRAME_PAGE_NUMBER_AT = 0;
    /// A commit frame has the size of the database in pages here, and every other frame has 0.
    private static final int FRAME_DATABASE_PAGES_AT = 4;
    private static final int FRAME_SALTS_AT = 8;
    private static final int FRAME_CHECKSUM_AT = 16;

    private WriteAheadLog() {}

    static boolean hasMagic(ByteBuffer header) {
        return (header.getInt(MAGIC_AT) & ~1) == MAGIC;
    }

    /// Returns whether SQLite would read the frames behind this header.
    static boolean isValid(ByteBuffer header) {
        return hasMagic(header)
                && PageFile.isSize(header.getInt(PAGE_SIZE_AT))
                && checksum(0, header.slice(0, CHECKSUM_AT), header) == header.getLong(CHECKSUM_AT);
    }

    /// Returns the log's own header from its first bytes. It changes when the log is restarted.
    static ByteBuffer start(ByteBuffer first) {
        return first.slice(0, HEADER_BYTES);
    }

    static boolean hasFrames(FileHandle log) throws IOException {
        return log.stamp().sizeBytes() > HEADER_BYTES && isValid(PageFile.header(log));
    }

    /// Writes the committed transactions into the database, as a checkpoint does.
    static void replay(FileHandle log, FileHandle database, Space space) throws IOException {
        ByteBuffer header = PageFile.header(log);
        if (!isValid(header)) {
            return;
        }
        if (header.getInt(VERSION_AT) != VERSION) {
            throw new IOException(log.path().name() + " has an unknown format; list the database in .lockstepplain");
        }
        int pageBytes = header.getInt(PAGE_SIZE_AT);
        ByteBuffer frame = ByteBuffer.allocate(FRAME_HEADER_BYTES + pageBytes);
        long last = lastCommit(log, header, frame);
        if (last == 0 || !PageFile.read(log, frame, last)) {
            return;
        }
        long pages = Integer.toUnsignedLong(frame.getInt(FRAME_DATABASE_PAGES_AT));
        PageFile.resize(database, pages * pageBytes, log, space);
        for (long at = HEADER_BYTES; at <= last && PageFile.read(log, frame, at); at += frame.capacity()) {
            long page = Integer.toUnsignedLong(frame.getInt(FRAME_PAGE_NUMBER_AT));
            if (page > 0 && page <= pages) {
                database.write(frame.slice(FRAME_HEADER_BYTES, pageBytes), (page - 1) * pageBytes);
            }
        }
    }

    /// Returns the offset of the last valid commit frame, or 0 if there is none.
    private static long lastCommit(FileHandle log, ByteBuffer header, ByteBuffer frame) throws IOException {
        long last = 0;
        long sum = header.getLong(CHECKSUM_AT);
        long end = log.stamp().sizeBytes();
        for (long at = HEADER_BYTES; at < end && PageFile.read(log, frame, at); at += frame.capacity()) {
            sum = checksum(sum, frame.slice(0, FRAME_SALTS_AT), header);
            sum = checksum(sum, frame.slice(FRAME_HEADER_BYTES, header.getInt(PAGE_SIZE_AT)), header);
            if (frame.getInt(FRAME_PAGE_NUMBER_AT) == 0
                    || frame.getLong(FRAME_SALTS_AT) != header.getLong(SALTS_AT)
                    || frame.getLong(FRAME_CHECKSUM_AT) != sum) {
                break;
            }
            last = frame.getInt(FRAME_DATABASE_PAGES_AT) == 0 ? last : at;
        }
        return last;
    }

    /// Continues the checksum of section 4.2, in the byte order that the header names.
    private static long checksum(long before, ByteBuffer bytes, ByteBuffer header) {
        bytes.order(header.getInt(MAGIC_AT) == MAGIC ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
        int first = (int) (before >>> 32);
        int second = (int) before;
        while (bytes.hasRemaining()) {
            first += bytes.getInt() + second;
            second += bytes.getInt() + first;
        }
        return ((long) first << 32) | Integer.toUnsignedLong(second);
    }
}
