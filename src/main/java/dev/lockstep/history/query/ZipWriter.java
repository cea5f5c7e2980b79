package dev.lockstep.history.query;

import dev.lockstep.disk.content.read.OpenContent;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.zip.CRC32;
import java.util.zip.Deflater;

/// Streams a ZIP archive with Unix modes and times, using constant memory. Not thread-safe.
///
/// The format follows PKWARE's APPNOTE.TXT 6.3.10, and the comments cite its section numbers. The JDK's ZIP
/// writer cannot store modes, and both the JDK and Commons Compress keep the whole central directory in memory.
final class ZipWriter implements AutoCloseable {
    static final int NAME_BYTES_MAX = 0xffff;

    private static final int BUFFER_BYTES = 32 << 10;
    /// The maximum size of a header, excluding the file name.
    private static final int HEADER_BYTES_MAX = 128;
    private static final long INT_MAX = 0xffff_ffffL;
    private static final int SHORT_MAX = 0xffff;
    /// Files of at least this size use 64-bit sizes. The threshold is below 4 GiB because the local header has to
    /// announce 64-bit sizes in advance, and deflating can make a file slightly larger.
    private static final long LARGE_BYTES = INT_MAX / 16 * 15;

    private static final short VERSION = 20;
    private static final short VERSION_64 = 45;
    private static final short MADE_BY_UNIX = 3 << 8 | VERSION_64;
    private static final int HAS_DESCRIPTOR = 1 << 3;
    private static final int IS_UTF_8 = 1 << 11;
    private static final int UNIX_FILE = 0100000;
    private static final int UNIX_DIRECTORY = 0040000;
    private static final int DOS_DIRECTORY = 0x10;
    private static final LocalDateTime DOS_FIRST = LocalDateTime.of(1980, 1, 1, 0, 0);
    private static final LocalDateTime DOS_LAST = LocalDateTime.of(2107, 12, 31, 23, 59);

    private final OutputStream out;
    private final Overflow overflow;
    private final ZoneId zone;
    private final Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
    private final ByteBuffer deflated = ByteBuffer.allocate(BUFFER_BYTES);
    /// The most recent headers of the ZIP central directory. Earlier headers have been moved to `overflow`.
    private final ByteBuffer directory = ByteBuffer.allocate(NAME_BYTES_MAX + HEADER_BYTES_MAX);
    private long written;
    private long entries;

    /// Stores the part of a long central directory that does not fit into the buffer.
    interface Overflow {
        void add(ByteBuffer bytes) throws IOException;

        /// Writes to `sink` all bytes that have been stored so far.
        void readBack(OpenContent.Sink sink) throws IOException;
    }

    /// Supplies the content of a file.
    @FunctionalInterface
    interface Source {
        void writeTo(OpenContent.Sink sink) throws IOException;
    }

    /// @param name the name in the archive, at most [#NAME_BYTES_MAX] bytes long. The name of a directory ends
    ///     with a slash
    /// @param mode the permission bits
    record Header(String name, int mode, Instant modified, long sizeBytes) {
        boolean isDirectory() {
            return name.endsWith("/");
        }

        boolean isLarge() {
            return sizeBytes >= LARGE_BYTES;
        }
    }

    private record Sums(int checksum, long packedBytes, long bytes) {
        static final Sums NONE = new Sums(0, 0, 0);
    }

    /// @param zone the time zone of the MS-DOS timestamps, for programs that do not read the extended timestamps
    ZipWriter(OutputStream out, Overflow overflow, ZoneId zone) {
        this.out = new BufferedOutputStream(out, BUFFER_BYTES);
        this.overflow = overflow;
        this.zone = zone;
    }

    void addDirectory(Header header) throws IOException {
        list(header, Sums.NONE, begin(header));
    }

    /// @param compresses whether to compress the content. Pass false if it is already compressed
    void addFile(Header header, boolean compresses, Source source) throws IOException {
        long offset = begin(header);
        Sums sums = deflate(source, compresses);
        // Write the data descriptor (section 4.3.9).
        ByteBuffer end = record(0x08074b50, 0).putInt(sums.checksum());
        send(
                header.isLarge()
                        ? end.putLong(sums.packedBytes()).putLong(sums.bytes()).flip()
                        : end.putInt((int) sums.packedBytes())
                                .putInt((int) sums.bytes())
                                .flip());
        list(header, sums, offset);
    }

    private Sums deflate(Source source, boolean compresses) throws IOException {
        long start = written;
        CRC32 checksum = new CRC32();
        deflater.reset();
        deflater.setLevel(compresses ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
        source.writeTo(bytes -> {
            checksum.update(bytes.duplicate());
            deflater.setInput(bytes);
            while (!deflater.needsInput()) {
                drain();
            }
        });
        deflater.finish();
        while (!deflater.finished()) {
            drain();
        }
        return new Sums((int) checksum.getValue(), written - start, deflater.getBytesRead());
    }

    private void drain() throws IOException {
        deflater.deflate(deflated.clear());
        send(deflated.flip());
    }

    /// Writes the local file header (section 4.3.7).
    ///
    /// @return the offset of the header in the archive
    private long begin(Header header) throws IOException {
        long offset = written;
        byte[] name = header.name().getBytes(StandardCharsets.UTF_8);
        ByteBuffer extra = header.isLarge() ? extra(header, 0, 0) : extra(header);
        ByteBuffer local = record(0x04034b50, name.length);
        putShared(local, header, Sums.NONE, header.isLarge());
        send(local.putShort((short) name.length)
                .putShort((short) extra.limit())
                .put(name)
                .put(extra)
                .flip());
        return offset;
    }

    /// Adds a header to the central directory (section 4.3.12).
    private void list(Header header, Sums sums, long offset) throws IOException {
        boolean isWide = header.isLarge() || offset >= INT_MAX;
        byte[] name = header.name().getBytes(StandardCharsets.UTF_8);
        ByteBuffer extra = isWide ? extra(header, sums.bytes(), sums.packedBytes(), offset) : extra(header);
        int unix = (header.isDirectory() ? UNIX_DIRECTORY : UNIX_FILE) | header.mode();
        ByteBuffer central = record(0x02014b50, name.length).putShort(MADE_BY_UNIX);
        putShared(central, header, sums, isWide);
        central.putShort((short) name.length).putShort((short) extra.limit());
        // The comment length, the disk number and the internal attributes are all 0.
        central.putShort((short) 0).putShort((short) 0).putShort((short) 0);
        central.putInt(unix << 16 | (header.isDirectory() ? DOS_DIRECTORY : 0));
        central.putInt((int) (isWide ? INT_MAX : offset)).put(name).put(extra).flip();
        if (central.remaining() > directory.remaining()) {
            overflow.add(directory.flip());
            directory.clear();
        }
        directory.put(central);
        entries++;
    }

    /// Writes the fields that the local header and the central directory header have in common.
    ///
    /// @param isWide whether the sizes are stored as 64-bit values in the extra field
    private void putShared(ByteBuffer record, Header header, Sums sums, boolean isWide) {
        record.putShort(isWide ? VERSION_64 : VERSION)
                .putShort((short) (IS_UTF_8 | (header.isDirectory() ? 0 : HAS_DESCRIPTOR)))
                .putShort((short) (header.isDirectory() ? 0 : Deflater.DEFLATED))
                .putInt(dosTime(header.modified()))
                .putInt(sums.checksum())
                .putInt((int) (isWide ? INT_MAX : sums.packedBytes()))
                .putInt((int) (isWide ? INT_MAX : sums.bytes()));
    }

    private int dosTime(Instant time) {
        LocalDateTime local = LocalDateTime.ofInstant(time, zone);
        LocalDateTime at = local.isBefore(DOS_FIRST) ? DOS_FIRST : local.isAfter(DOS_LAST) ? DOS_LAST : local;
        int day = (at.getYear() - DOS_FIRST.getYear()) << 9 | at.getMonthValue() << 5 | at.getDayOfMonth();
        return day << 16 | at.getHour() << 11 | at.getMinute() << 5 | at.getSecond() / 2;
    }

    /// Builds the extra field, with the 64-bit values (section 4.5.3) and Info-ZIP's extended timestamp in
    /// seconds since 1970.
    private static ByteBuffer extra(Header header, long... wide) {
        ByteBuffer extra = ByteBuffer.allocate(HEADER_BYTES_MAX).order(ByteOrder.LITTLE_ENDIAN);
        if (wide.length > 0) {
            extra.putShort((short) 1).putShort((short) (wide.length * Long.BYTES));
            for (long number : wide) {
                extra.putLong(number);
            }
        }
        long seconds = Math.clamp(header.modified().getEpochSecond(), 0, INT_MAX);
        return extra.putShort((short) 0x5455)
                .putShort((short) 5)
                .put((byte) 1)
                .putInt((int) seconds)
                .flip();
    }

    /// Writes the central directory and its end records (sections 4.3.14 to 4.3.16). Without them, ZIP programs
    /// treat the archive as incomplete.
    void finish() throws IOException {
        long offset = written;
        overflow.readBack(this::send);
        send(directory.flip());
        long end = written;
        if (entries >= SHORT_MAX || end >= INT_MAX) {
            ByteBuffer wide =
                    record(0x06064b50, 0).putLong(44).putShort(MADE_BY_UNIX).putShort(VERSION_64);
            wide.putLong(0)
                    .putLong(entries)
                    .putLong(entries)
                    .putLong(end - offset)
                    .putLong(offset);
            send(wide.flip());
            send(record(0x07064b50, 0).putInt(0).putLong(end).putInt(1).flip());
        }
        short count = (short) Math.min(entries, SHORT_MAX);
        ByteBuffer last = record(0x06054b50, 0).putInt(0).putShort(count).putShort(count);
        last.putInt((int) Math.min(end - offset, INT_MAX)).putInt((int) Math.min(offset, INT_MAX));
        send(last.putShort((short) 0).flip());
        out.flush();
    }

    private static ByteBuffer record(int signature, int nameBytes) {
        return ByteBuffer.allocate(HEADER_BYTES_MAX + nameBytes)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(signature);
    }

    private void send(ByteBuffer bytes) throws IOException {
        out.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
        written += bytes.remaining();
    }

    @Override
    public void close() {
        deflater.end();
    }
}
