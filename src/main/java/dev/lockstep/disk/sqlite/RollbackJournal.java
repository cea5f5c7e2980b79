package dev.lockstep.disk.sqlite;

import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;

/// Replays and writes rollback journals (section 3).
final class RollbackJournal {
    private static final long MAGIC = 0xd9d505f920a163d7L;
    private static final int SECTOR_BYTES = 512;
    private static final int SECTOR_BYTES_MIN = 32;

    // The offsets of the fields in a journal header.
    private static final int MAGIC_AT = 0;
    private static final int RECORD_COUNT_AT = 8;
    private static final int NONCE_AT = 12;
    private static final int DATABASE_PAGES_AT = 16;
    private static final int SECTOR_SIZE_AT = 20;
    private static final int PAGE_SIZE_AT = 24;

    // The offsets in a record. The checksum follows the page.
    private static final int RECORD_PAGE_NUMBER_AT = 0;
    private static final int RECORD_PAGE_AT = 4;
    /// The size of a record without its page.
    private static final int RECORD_OVERHEAD_BYTES = 8;
    /// The checksum of a page adds up one byte at every such distance from its end.
    private static final int CHECKSUM_STRIDE_BYTES = 200;

    private RollbackJournal() {}

    static boolean hasMagic(ByteBuffer header) {
        return header.getLong(MAGIC_AT) == MAGIC;
    }

    /// Returns whether this is the header of a transaction. SQLite adds the magic number only when it begins to change
    /// the database, and clears the whole header at the end.
    static boolean isBegun(ByteBuffer header) {
        int sectorBytes = header.getInt(SECTOR_SIZE_AT);
        return (hasMagic(header) || header.getLong(MAGIC_AT) == 0)
                && PageFile.isSize(header.getInt(PAGE_SIZE_AT))
                && sectorBytes >= SECTOR_BYTES_MIN
                && sectorBytes <= PageFile.BYTES_MAX
                && Integer.bitCount(sectorBytes) == 1;
    }

    /// Writes the journal's pages into the database, up to the first invalid record.
    static void replay(FileHandle journal, FileHandle database, Space space) throws IOException {
        ByteBuffer header = PageFile.header(journal);
        int sectorBytes = header.getInt(SECTOR_SIZE_AT);
        int pageBytes = header.getInt(PAGE_SIZE_AT);
        long sizeBytes = journal.stamp().sizeBytes();
        if (!hasMagic(header) || !isBegun(header) || sizeBytes < SECTOR_BYTES) {
            return;
        }
        ByteBuffer end = ByteBuffer.allocate(Long.BYTES);
        if (PageFile.read(journal, end, sizeBytes - Long.BYTES) && hasMagic(end)) {
            // The journal names a super-journal, which decides the outcome and may be outside the folder.
            throw new IOException(
                    "a transaction over several databases is unfinished; open the database with SQLite to finish it");
        }
        long pages = Integer.toUnsignedLong(header.getInt(DATABASE_PAGES_AT));
        PageFile.resize(database, pages * pageBytes, journal, space);
        ByteBuffer record = ByteBuffer.allocate(pageBytes + RECORD_OVERHEAD_BYTES);
        long at = 0;
        ByteBuffer segment = ByteBuffer.allocate(SECTOR_BYTES_MIN);
        while (PageFile.read(journal, segment, at) && hasMagic(segment)) {
            at += sectorBytes;
            // The highest count stands for all records up to the end of the file.
            for (long left = Integer.toUnsignedLong(segment.getInt(RECORD_COUNT_AT)); left > 0; left--) {
                if (!PageFile.read(journal, record, at) || !replay(record, segment.getInt(NONCE_AT), pages, database)) {
                    return;
                }
                at += record.capacity();
            }
            at = Math.ceilDiv(at, sectorBytes) * sectorBytes;
        }
    }

    private static boolean replay(ByteBuffer record, int nonce, long pages, FileHandle database) throws IOException {
        ByteBuffer page = record.slice(RECORD_PAGE_AT, record.capacity() - RECORD_OVERHEAD_BYTES);
        long offset = (Integer.toUnsignedLong(record.getInt(RECORD_PAGE_NUMBER_AT)) - 1) * page.capacity();
        if (offset < 0 || offset == PageFile.PENDING_BYTE) {
            return false;
        }
        if (offset < pages * page.capacity()) {
            if (record.getInt(RECORD_PAGE_AT + page.capacity()) != nonce + checksum(page)) {
                return false;
            }
            database.write(page, offset);
        }
        return true;
    }

    /// Returns the numbers of the image's pages that the database lacks, counted from 0.
    static BitSet differingPages(FileHandle database, FileHandle image) throws IOException {
        int pageBytes = PageFile.sizeIn(PageFile.header(image));
        ByteBuffer page = ByteBuffer.allocate(pageBytes);
        ByteBuffer old = ByteBuffer.allocate(pageBytes);
        BitSet differing = new BitSet();
        for (long at = 0; PageFile.read(image, page, at); at += pageBytes) {
            if (at != PageFile.PENDING_BYTE && !(PageFile.read(database, old, at) && old.equals(page))) {
                differing.set((int) (at / pageBytes));
            }
        }
        return differing;
    }

    static long sizeBytes(FileHandle image, BitSet differing) throws IOException {
        long recordBytes = (long) PageFile.sizeIn(PageFile.header(image)) + RECORD_OVERHEAD_BYTES;
        return SECTOR_BYTES + differing.cardinality() * recordBytes;
    }

    /// Writes a durable journal whose rollback turns the database into the image. The header is written last, so
    /// SQLite ignores an incomplete journal.
    static void write(FileHandle journal, FileHandle image, BitSet differing) throws IOException {
        int pageBytes = PageFile.sizeIn(PageFile.header(image));
        ByteBuffer record = ByteBuffer.allocate(pageBytes + RECORD_OVERHEAD_BYTES);
        ByteBuffer page = record.slice(RECORD_PAGE_AT, pageBytes);
        int pages = (int) (image.stamp().sizeBytes() / pageBytes);
        int records = 0;
        for (int number = differing.nextSetBit(0); number >= 0; number = differing.nextSetBit(number + 1)) {
            boolean _ = PageFile.read(image, page, (long) number * pageBytes);
            record.clear().putInt(RECORD_PAGE_NUMBER_AT, number + 1).putInt(RECORD_PAGE_AT + pageBytes, checksum(page));
            journal.write(record, SECTOR_BYTES + (long) records++ * record.capacity());
        }
        journal.fsync();
        ByteBuffer header = ByteBuffer.allocate(SECTOR_BYTES)
                .putLong(MAGIC_AT, MAGIC)
                .putInt(RECORD_COUNT_AT, records)
                .putInt(NONCE_AT, 0)
                .putInt(DATABASE_PAGES_AT, pages)
                .putInt(SECTOR_SIZE_AT, SECTOR_BYTES)
                .putInt(PAGE_SIZE_AT, pageBytes);
        journal.write(header, 0);
        journal.datasync();
    }

    private static int checksum(ByteBuffer page) {
        int sum = 0;
        for (int at = page.capacity() - CHECKSUM_STRIDE_BYTES; at > 0; at -= CHECKSUM_STRIDE_BYTES) {
            sum += Byte.toUnsignedInt(page.get(at));
        }
        return sum;
    }
}
