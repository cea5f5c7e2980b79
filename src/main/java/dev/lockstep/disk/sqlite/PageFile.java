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
    /// A writer in a rollback mode locks this byte during its transaction.
    static final long RESERVED_BYTE = PENDING_BYTE + 1;
    /// The range that readers lock. It follows the pending byte and the reserved byte.
    static final long SHARED_FIRST_BYTE = PENDING_BYTE + 2;

    static final int SHARED_BYTES = LOCK_BYTES - 2;

    private static final ByteBuffer MAGIC = Bytes.utf8("SQLite format 3\0").buffer();
    /// The offset of the page size in the database header. The 16-bit value 1 stands for [#BYTES_MAX].
    private static final int PAGE_SIZE_AT = 16;
    /// The offset of the format version for readers, which is [#WAL_VERSION] in WAL mode.
    private static final int READ_VERSION_AT = 19;

    private static final int WAL_VERSION = 2;
    private static final int CHANGE_COUNTER_AT = 24;
    private static final int PAGE_COUNT_AT = 28;
    /// The offset of the change counter for which the page count is valid.
    private static final int VALID_FOR_AT = 92;
    /// The size of a database's header. The headers of a journal and of a write-ahead log are shorter.
    private static final int HEADER_BYTES = 100;

    private PageFile() {}

    static boolean isSize(int bytes) {
        return bytes >= BYTES_MIN && bytes <= BYTES_MAX && Integer.bitCount(bytes) == 1;
    }

    /// Returns the page size from the database header (section 1.3), or 0 if the bytes are not such a header.
    static int sizeIn(ByteBuffer header) {
        int size = header.getChar(PAGE_SIZE_AT) == 1 ? BYTES_MAX : header.getChar(PAGE_SIZE_AT);
        return header.slice(0, MAGIC.capacity()).equals(MAGIC) && isSize(size) ? size : 0;
    }

    static boolean isInWalMode(ByteBuffer header) {
        return sizeIn(header) > 0 && header.get(READ_VERSION_AT) == WAL_VERSION;
    }

    /// Returns whether a file with this header is a database, and has all the pages that the header counts.
    static boolean isComplete(ByteBuffer header, long sizeBytes) {
        int pageBytes = sizeIn(header);
        boolean isCounted = header.getInt(CHANGE_COUNTER_AT) == header.getInt(VALID_FOR_AT);
        long pages = isCounted ? Integer.toUnsignedLong(header.getInt(PAGE_COUNT_AT)) : 0;
        return pageBytes > 0 && sizeBytes % pageBytes == 0 && sizeBytes >= pages * pageBytes;
    }

    /// Returns the first 100 bytes of a file, padded with zeros.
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
    static void resize(FileHandle database, long sizeBytes, FileHandle companion, Space space) throws IOException {
        long addedBytes = sizeBytes - database.stamp().sizeBytes();
        if (addedBytes > companion.stamp().sizeBytes() + BYTES_MAX) {
            throw new IOException(companion.path().name()
                    + " is damaged or belongs to another database; stop the application, and move that file away");
        }
        if (addedBytes > 0) {
            space.reserve(addedBytes);
        }
        database.truncate(sizeBytes);
    }
}
