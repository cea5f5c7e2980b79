package dev.lockstep.disk.sqlite;

import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Replays a write-ahead log (section 4).
final class WriteAheadLog {
    /// The version of the formats of the log and of its index.
    static final int VERSION = 3_007_000;

    private static final int MAGIC = 0x377f0682;
    private static final int HEADER_BYTES = 32;
    private static final int FRAME_HEADER_BYTES = 24;

    private WriteAheadLog() {}

    static boolean hasMagic(ByteBuffer header) {
        return (header.getInt(0) & ~1) == MAGIC;
    }

    /// Returns whether SQLite would read the frames behind this header.
    static boolean isValid(ByteBuffer header) {
        return hasMagic(header)
                && PageFile.isSize(header.getInt(8))
                && checksum(0, header.slice(0, 24), header) == header.getLong(24);
    }

    /// Writes the committed transactions into the database, as a checkpoint does.
    static void replay(FileHandle log, FileHandle database) throws IOException {
        ByteBuffer header = PageFile.header(log);
        if (!isValid(header)) {
            return;
        }
        if (header.getInt(4) != VERSION) {
            throw new IOException(log.path().name() + " has an unknown format; list the database in .lockstepplain");
        }
        int pageBytes = header.getInt(8);
        ByteBuffer frame = ByteBuffer.allocate(FRAME_HEADER_BYTES + pageBytes);
        long last = lastCommit(log, header, frame);
        if (last == 0 || !PageFile.read(log, frame, last)) {
            return;
        }
        long pages = Integer.toUnsignedLong(frame.getInt(4));
        PageFile.resize(database, pages * pageBytes, log);
        for (long at = HEADER_BYTES; at <= last && PageFile.read(log, frame, at); at += frame.capacity()) {
            long page = Integer.toUnsignedLong(frame.getInt(0));
            if (page > 0 && page <= pages) {
                database.write(frame.slice(FRAME_HEADER_BYTES, pageBytes), (page - 1) * pageBytes);
            }
        }
    }

    /// Returns the offset of the last valid commit frame, or 0 if there is none.
    private static long lastCommit(FileHandle log, ByteBuffer header, ByteBuffer frame) throws IOException {
        long last = 0;
        long sum = header.getLong(24);
        long end = log.stamp().sizeBytes();
        for (long at = HEADER_BYTES; at < end && PageFile.read(log, frame, at); at += frame.capacity()) {
            sum = checksum(sum, frame.slice(0, 8), header);
            sum = checksum(sum, frame.slice(FRAME_HEADER_BYTES, header.getInt(8)), header);
            if (frame.getInt(0) == 0 || frame.getLong(8) != header.getLong(16) || frame.getLong(16) != sum) {
                break;
            }
            last = frame.getInt(4) == 0 ? last : at;
        }
        return last;
    }

    /// Continues the checksum of section 4.2, in the byte order that the header names.
    private static long checksum(long before, ByteBuffer bytes, ByteBuffer header) {
        bytes.order(header.getInt(0) == MAGIC ? ByteOrder.LITTLE_ENDIAN : ByteOrder.BIG_ENDIAN);
        int first = (int) (before >>> 32);
        int second = (int) before;
        while (bytes.hasRemaining()) {
            first += bytes.getInt() + second;
            second += bytes.getInt() + first;
        }
        return ((long) first << 32) | Integer.toUnsignedLong(second);
    }
}
