package dev.lockstep.disk.sqlite;

import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;

/// Replays and writes rollback journals (section 3).
final class RollbackJournal {
    private static final long MAGIC = 0xd9d505f920a163d7L;
    private static final int SECTOR_BYTES = 512;
    private static final int SECTOR_BYTES_MIN = 32;

    private RollbackJournal() {}

    static boolean hasMagic(ByteBuffer header) {
        return header.getLong(0) == MAGIC;
    }

    /// Writes the journal's pages into the database, up to the first invalid record.
    static void replay(FileHandle journal, FileHandle database) throws IOException {
        ByteBuffer header = PageFile.header(journal);
        int sectorBytes = header.getInt(20);
        int pageBytes = header.getInt(24);
        long sizeBytes = journal.stamp().sizeBytes();
        boolean isSector = sectorBytes >= SECTOR_BYTES_MIN
                && sectorBytes <= PageFile.BYTES_MAX
                && Integer.bitCount(sectorBytes) == 1;
        if (!hasMagic(header) || !PageFile.isSize(pageBytes) || !isSector || sizeBytes < SECTOR_BYTES) {
            return;
        }
        ByteBuffer end = ByteBuffer.allocate(Long.BYTES);
        if (PageFile.read(journal, end, sizeBytes - Long.BYTES) && hasMagic(end)) {
            // The journal names a super-journal, which decides the outcome and may be outside the folder.
            throw new IOException(
                    "a transaction over several databases is unfinished; open the database with SQLite to finish it");
        }
        long pages = Integer.toUnsignedLong(header.getInt(16));
        PageFile.resize(database, pages * pageBytes, journal);
        ByteBuffer record = ByteBuffer.allocate(pageBytes + 2 * Integer.BYTES);
        long at = 0;
        while (PageFile.read(journal, header, at) && hasMagic(header)) {
            at += sectorBytes;
            // The highest count stands for all records up to the end of the file.
            for (long left = Integer.toUnsignedLong(header.getInt(8)); left > 0; left--) {
                if (!PageFile.read(journal, record, at) || !replay(record, header.getInt(12), pages, database)) {
                    return;
                }
                at += record.capacity();
            }
            at = Math.ceilDiv(at, sectorBytes) * sectorBytes;
        }
    }

    private static boolean replay(ByteBuffer record, int nonce, long pages, FileHandle database) throws IOException {
        ByteBuffer page = record.slice(Integer.BYTES, record.capacity() - 2 * Integer.BYTES);
        long offset = (Integer.toUnsignedLong(record.getInt(0)) - 1) * page.capacity();
        if (offset < 0 || offset == PageFile.PENDING_BYTE) {
            return false;
        }
        if (offset < pages * page.capacity()) {
            if (record.getInt(Integer.BYTES + page.capacity()) != nonce + checksum(page)) {
                return false;
            }
            database.write(page, offset);
        }
        return true;
    }

    /// Writes a durable journal whose rollback turns the database into the image. The header is written last, so
    /// SQLite ignores an incomplete journal.
    static void write(FileHandle journal, FileHandle database, FileHandle image) throws IOException {
        int pageBytes = PageFile.sizeIn(PageFile.header(image));
        ByteBuffer record = ByteBuffer.allocate(pageBytes + 2 * Integer.BYTES);
        ByteBuffer page = record.slice(Integer.BYTES, pageBytes);
        ByteBuffer old = ByteBuffer.allocate(pageBytes);
        int records = 0;
        int pages = 0;
        for (long at = 0; PageFile.read(image, page, at); at += pageBytes) {
            pages++;
            if (at != PageFile.PENDING_BYTE && !(PageFile.read(database, old, at) && old.equals(page))) {
                record.clear().putInt(0, pages).putInt(Integer.BYTES + pageBytes, checksum(page));
                journal.write(record, SECTOR_BYTES + (long) records++ * record.capacity());
            }
        }
        journal.fsync();
        ByteBuffer header = ByteBuffer.allocate(SECTOR_BYTES).putLong(MAGIC).putInt(records);
        journal.write(
                header.putInt(0)
                        .putInt(pages)
                        .putInt(SECTOR_BYTES)
                        .putInt(pageBytes)
                        .clear(),
                0);
        journal.datasync();
    }

    private static int checksum(ByteBuffer page) {
        int sum = 0;
        for (int at = page.capacity() - 200; at > 0; at -= 200) {
            sum += Byte.toUnsignedInt(page.get(at));
        }
        return sum;
    }
}
