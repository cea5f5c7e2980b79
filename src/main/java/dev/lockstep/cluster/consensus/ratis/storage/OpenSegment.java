package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The log segment to which Ratis appends. A crash or a power failure may leave an incomplete (torn) record after
/// the last complete one. Such a record was never synced, so it was never acknowledged. Ratis would still refuse
/// to start, because Lockstep configures Ratis to reject any damaged log. This class therefore removes the torn
/// record before Ratis reads the log.
///
/// A segment consists of a header followed by records, and the rest of the file is zeros. A record consists of
/// the size of an entry as a variable-length integer, the entry itself, and the CRC-32C of both.
public final class OpenSegment {
    private static final Logger log = LoggerFactory.getLogger(OpenSegment.class);
    private static final String NAME = "log_inprogress_";
    private static final int HEADER_BYTES = 8;
    private static final int CHECKSUM_BYTES = 4;
    private static final int SIZE_BYTES_MAX = 5;
    /// The size of a sector, which a disk writes atomically.
    private static final int SECTOR_BYTES = 512;

    private final Path file;

    /// @param file the segment file, whose name is `log_inprogress_` followed by its first log index
    private OpenSegment(Path file) {
        this.file = file;
    }

    Path file() {
        return file;
    }

    /// @param current the directory that contains the log of a Raft group, which does not have to exist
    public static List<OpenSegment> in(Path current) throws IOException {
        return DurableFiles.list(current, NAME).stream().map(OpenSegment::new).toList();
    }

    private long firstIndex() {
        return Long.parseLong(file.getFileName().toString().substring(NAME.length()));
    }

    /// Returns the log index of the last complete record. If no record is complete, returns the index before the
    /// segment's first index.
    long lastIndex() throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        long index = firstIndex() - 1;
        for (int next = endOfRecord(bytes, HEADER_BYTES); next > 0; next = endOfRecord(bytes, next)) {
            index++;
        }
        return index;
    }

    /// Returns the last entry in the segment that contains a member list, or null if there is none.
    @Nullable
    LogEntryProto lastMembers() throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        LogEntryProto found = null;
        int at = HEADER_BYTES;
        for (int end = endOfRecord(bytes, at); end > 0; end = endOfRecord(bytes, at)) {
            CodedInputStream record = CodedInputStream.newInstance(bytes, at, end - CHECKSUM_BYTES - at);
            int sizeBytes = record.readRawVarint32();
            LogEntryProto entry = LogEntryProto.parser().parseFrom(bytes, at + record.getTotalBytesRead(), sizeBytes);
            found = entry.hasConfigurationEntry() ? entry : found;
            at = end;
        }
        return found;
    }

    /// Durably overwrites a torn last record with zeros. Any other damage is left in place, so that Ratis refuses
    /// the log.
    public void removeTornRecord() throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int written = written(bytes);
        int at = Math.min(HEADER_BYTES, bytes.length);
        int next = endOfRecord(bytes, at);
        while (next > 0) {
            at = next;
            next = endOfRecord(bytes, at);
        }
        if (at >= written || !isTorn(bytes, at, written)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(written - at), at);
            channel.force(true);
        }
        log.atWarn()
                .addKeyValue("file", file)
                .addKeyValue("bytes", written - at)
                .log("removed an incomplete last record from the Raft log; this node had never acknowledged the"
                        + " record");
    }

    /// Closes the segment if it ends before the newest snapshot, which happens if the node is killed while it
    /// installs a snapshot. At its start, Ratis 3.3 deletes only the closed segments before a snapshot. It would
    /// keep this one, and reject all further entries because of the gap.
    ///
    /// @param home the storage directory of the Raft group
    public void closeIfBehindSnapshot(Path home) throws IOException {
        long lastIndex = lastIndex();
        // Ratis deletes a segment without entries itself.
        if (lastIndex >= firstIndex() && lastIndex < ReplayedSegments.snapshotIndex(home)) {
            new DurableFiles().place(file, file.resolveSibling("log_" + firstIndex() + "-" + lastIndex));
        }
    }

    private static int written(byte[] bytes) {
        int written = bytes.length;
        while (written > 0 && bytes[written - 1] == 0) {
            written--;
        }
        return written;
    }

    /// @return the end offset of the complete record at offset `at`, or 0 if there is no complete record
    private static int endOfRecord(byte[] bytes, int at) {
        long end = claimedEnd(bytes, at);
        if (end <= at || end > bytes.length) {
            return 0;
        }
        int stored = (int) end - CHECKSUM_BYTES;
        return ByteBuffer.wrap(bytes).getInt(stored) == checksum(bytes, at, stored) ? (int) end : 0;
    }

    /// Returns the end offset of the record at `at`, according to its size field. Returns 0 if there is no size
    /// field, and [Long#MAX_VALUE] if the size field is truncated.
    private static long claimedEnd(byte[] bytes, int at) {
        long size = 0;
        for (int i = 0; i < SIZE_BYTES_MAX; i++) {
            if (at + i >= bytes.length) {
                return i == 0 ? 0 : Long.MAX_VALUE;
            }
            size |= (bytes[at + i] & 0x7fL) << (7 * i);
            if (bytes[at + i] >= 0) {
                return size == 0 && i == 0 ? 0 : at + i + 1 + size + CHECKSUM_BYTES;
            }
        }
        return 0;
    }

    /// Returns whether the record at offset `at` is torn (only partially written). A torn record is the last
    /// record, and either its end or one of its sectors was never written. The write-ahead log of etcd detects
    /// unwritten sectors in the same way, by looking for zeros. A record that was written completely and
    /// corrupted later does not count as torn, because it may have been acknowledged.
    private static boolean isTorn(byte[] bytes, int at, int written) {
        long end = claimedEnd(bytes, at);
        if (written > end) {
            return false;
        }
        if (end > bytes.length || written <= end - CHECKSUM_BYTES || isChecksumCutOff(bytes, at, (int) end, written)) {
            return true;
        }
        int first = Math.ceilDiv(at, SECTOR_BYTES) * SECTOR_BYTES;
        for (int sector = first; sector + SECTOR_BYTES <= end; sector += SECTOR_BYTES) {
            if (isZero(bytes, sector)) {
                return true;
            }
        }
        return false;
    }

    /// Returns whether the record lacks only the last bytes of its checksum. The checksum bytes that were written
    /// must match the entry.
    private static boolean isChecksumCutOff(byte[] bytes, int at, int end, int written) {
        int stored = end - CHECKSUM_BYTES;
        byte[] expected = ByteBuffer.allocate(CHECKSUM_BYTES)
                .putInt(0, checksum(bytes, at, stored))
                .array();
        return written < end && Arrays.equals(bytes, stored, written, expected, 0, written - stored);
    }

    private static int checksum(byte[] bytes, int from, int to) {
        return LogEnds.checksum(ByteBuffer.wrap(bytes, from, to - from));
    }

    private static boolean isZero(byte[] bytes, int sector) {
        return Arrays.equals(bytes, sector, sector + SECTOR_BYTES, new byte[SECTOR_BYTES], 0, SECTOR_BYTES);
    }
}
