package dev.lockstep.disk.sqlite;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// The pages of a database file, and the locks that SQLite takes on it.
final class PageFile {
    static final int BYTES_MIN = 512;
    static final int BYTES_MAX = 65_536;
    /// The start of the lock-byte page, which never has data (section 1.4). The pending lock is on this byte.
    static final long PENDING_BYTE = 1L << 30;
    /// The pending byte, the reserved byte and the shared range.
    static final int LOCK_BYTES = 512;
    /// The range that readers lock. It follows the pending byte and the reserved byte.
    static final long SHARED_FIRST_BYTE = PENDING_BYTE + 2;

    static final int SHARED_BYTES = LOCK_BYTES - 2;

    private static final ByteBuffer MAGIC = Bytes.utf8("SQLite format 3\0").buffer();
    /// The offset of the page size in the database header. The 16-bit value 1 stands for [#BYTES_MAX].
    private static final int PAGE_SIZE_AT = 16;
    /// Covers the fields that are read from the header of a database, a journal or a write-ahead log.
    private static final int HEADER_BYTES = 32;

    private PageFile() {}

    static boolean isSize(int bytes) {
        return bytes >= BYTES_MIN && bytes <= BYTES_MAX && Integer.bitCount(bytes) == 1;
    }

    /// Returns the page size from the database header (section 1.3), or 0 if the bytes are not such a header.
    static int sizeIn(ByteBuffer header) {
        int size = header.getChar(PAGE_SIZE_AT) == 1 ? BYTES_MAX : header.getChar(PAGE_SIZE_AT);
        return header.slice(0, MAGIC.capacity()).equals(MAGIC) && isSize(size) ? size : 0;
    }

    /// Returns the first 32 bytes of a file, padded with zeros.
    static ByteBuffer header(@Nullable FileHandle file) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        boolean _ = file != null && read(file, header, 0);
        return header;
    }

    /// Fills the buffer, and returns false if the file ends before it is full.
    static boolean read(FileHandle file, ByteBuffer buffer, long offset) throws IOException {
        boolean isWithin = true;
        for (buffer.clear(); isWithin && buffer.hasRemaining(); ) {
            isWithin = file.read(buffer, offset + buffer.position()) > 0;
        }
        buffer.clear();
        return isWithin;
    }

    /// Gives the database the size that a companion states. Every added page must come from that companion,
    /// except for the lock-byte page, so a larger size can only be damage.
    static void resize(FileHandle database, long sizeBytes, FileHandle companion) throws IOException {
        if (sizeBytes > database.stamp().sizeBytes() + companion.stamp().sizeBytes() + BYTES_MAX) {
            throw new IOException(companion.path().name()
                    + " is damaged or belongs to another database; stop the application, and move that file away");
        }
        database.truncate(sizeBytes);
    }
}
