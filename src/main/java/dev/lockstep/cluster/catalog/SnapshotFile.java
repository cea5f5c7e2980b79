package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// A snapshot of the catalog in one file. The file contains a header, all records sorted by key, an end marker,
/// and a digest of all preceding bytes.
///
/// @param summary the totals, as computed from the records in the file
record SnapshotFile(Path file, Summary summary) {
    private static final byte[] HEAD = "lockstep catalog 1\n".getBytes(StandardCharsets.US_ASCII);
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int KEY_BYTES_MAX = 1 << 13;
    private static final int VALUE_BYTES_MAX = 1 << 20;
    private static final int END = 0;

    /// The typical sizes in bytes that an entry, and a history or journal record, take up in a snapshot.
    private static final int ENTRY_BYTES = 250;

    private static final int RECORD_BYTES = 100;

    /// Estimates the size of a snapshot, assuming that file names are short.
    static long estimatedBytes(Summary summary) {
        return ENTRY_BYTES * summary.entries()
                + RECORD_BYTES * (summary.history() + summary.journal().lines());
    }

    static void write(Path file, OrderedStore.Records records) throws IOException {
        try (var digesting = new DigestOutputStream(Files.newOutputStream(file), Digest.digester());
                var out = new DataOutputStream(new BufferedOutputStream(digesting, BUFFER_BYTES))) {
            out.write(HEAD);
            records.forEach(Bytes.EMPTY, Keys.after((byte) 0x7e), (key, value) -> writeRecord(out, key, value));
            out.writeInt(END);
            out.flush();
            digesting.on(false);
            out.write(Digest.finish(digesting.getMessageDigest()).bytes().unsafeArray());
        } catch (UncheckedIOException failed) {
            throw new IOException("cannot write snapshot " + file, failed);
        }
    }

    private static void writeRecord(DataOutputStream out, Bytes key, Bytes value) {
        try {
            out.writeInt(key.size());
            out.write(key.unsafeArray());
            out.writeInt(value.size());
            out.write(value.unsafeArray());
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /// Reads and verifies the whole file.
    ///
    /// @throws IOException if the file is damaged, or if its records do not match its summary
    static SnapshotFile verified(Path file) throws IOException {
        Check check = new Check();
        try (var digesting = new DigestInputStream(
                        new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES), Digest.digester());
                var in = new DataInputStream(digesting)) {
            readRecords(in, check::put);
            digesting.on(false);
            Digest computed = Digest.finish(digesting.getMessageDigest());
            if (!Arrays.equals(in.readAllBytes(), computed.bytes().unsafeArray())) {
                throw new IOException("the checksum does not match");
            }
            return new SnapshotFile(file, check.summary());
        } catch (IOException | IllegalArgumentException | IllegalStateException damaged) {
            throw new IOException("damaged snapshot " + file + ": " + damaged.getMessage(), damaged);
        }
    }

    void each(OrderedStore.Sink sink) throws IOException {
        try (var in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES))) {
            readRecords(in, sink);
        }
    }

    private static void readRecords(DataInputStream in, OrderedStore.Sink sink) throws IOException {
        if (!Arrays.equals(in.readNBytes(HEAD.length), HEAD)) {
            throw new IOException("the file does not start with the expected snapshot header");
        }
        for (int size = in.readInt(); size != END; size = in.readInt()) {
            Bytes key = readBytes(in, size, KEY_BYTES_MAX);
            sink.put(key, readBytes(in, in.readInt(), VALUE_BYTES_MAX));
        }
    }

    private static Bytes readBytes(DataInputStream in, int size, int sizeMax) throws IOException {
        if (size < 0 || size > sizeMax) {
            throw new IOException("a record has an invalid size of " + size + " bytes");
        }
        byte[] bytes = in.readNBytes(size);
        if (bytes.length < size) {
            throw new EOFException("the file is truncated");
        }
        return Bytes.wrap(bytes);
    }

    /// Recomputes the totals of the catalog from the records in a snapshot, to verify the snapshot.
    private static final class Check {
        private final Tally tally = new Tally(Summary.BLANK);
        private Summary claimed = Summary.BLANK;
        private long history;
        private long journal;
        private @Nullable Bytes last;

        void put(Bytes key, Bytes value) {
            if (last != null && last.compareTo(key) >= 0) {
                throw new IllegalArgumentException("the records are out of order");
            }
            last = key;
            if (key.equals(Keys.SUMMARY)) {
                claimed = Summary.decode(value);
            } else if (key.at(0) == Keys.ENTRY) {
                tally.enters(RecordCodec.entry(value));
            } else if (key.at(0) == Keys.HISTORY) {
                history++;
            } else if (key.at(0) == Keys.JOURNAL) {
                journal++;
            }
        }

        Summary summary() {
            Journal.Extent extent = new Journal.Extent(claimed.journal().since(), journal);
            Summary counted = tally.summary(claimed.appliedIndex(), claimed.nextId(), history, extent);
            if (!counted.equals(claimed.withFileBytes(counted.fileBytes()).with(extent))) {
                throw new IllegalArgumentException("the entries do not match the summary");
            }
            return counted;
        }
    }
}
