package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.cluster.consensus.ratis.storage.VoteFile;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/// The disk of one member. It can delay the flushes of the log, and lose what was not flushed. Thread-safe.
///
/// Ratis collects entries in a buffer, and a flush writes and syncs that buffer. The files therefore contain only
/// durable entries while the writer waits in [#beforeFlush].
final class LogDisk {
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-(\\d+))?");
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.\\d+_(\\d+)");
    private static final int HEADER_BYTES = 8;
    private static final int CHECKSUM_BYTES = 4;

    /// How long a power loss waits for a flush that it can interrupt.
    private static final Duration NEXT_FLUSH = Duration.ofMillis(100);

    private final Path directory;
    private final Tally tally;
    private final Random random;
    private final AtomicLong snapshotIndex = new AtomicLong(-1);
    private final Map<Path, byte[]> durableSegments = new ConcurrentHashMap<>();
    private volatile long slowUntilNanos = System.nanoTime();
    private volatile int delayMillisMax;
    private volatile CountDownLatch powerOff = new CountDownLatch(1);
    private volatile CountDownLatch writerStopped = new CountDownLatch(1);

    /// Ends the thread that writes the log. It is an error, because Ratis would handle an exception.
    private static final class PowerLost extends Error {}

    /// @param directory the storage directory of the Raft group
    LogDisk(Path directory, Tally tally, long seed) {
        this.random = new Random(seed);
        this.directory = directory;
        this.tally = tally;
    }

    void slowDown(Duration duration, int millisMax) {
        delayMillisMax = millisMax;
        slowUntilNanos = System.nanoTime() + duration.toNanos();
    }

    void speedUp() {
        slowUntilNanos = System.nanoTime();
    }

    /// Called on the thread that writes the log.
    void beforeFlush() {
        int delayMillis = 0;
        if (slowUntilNanos - System.nanoTime() > 0) {
            tally.count(Tally.Event.DELAYED_FLUSHES);
            delayMillis = random.nextInt(delayMillisMax + 1);
        }
        try {
            if (powerOff.await(delayMillis, TimeUnit.MILLISECONDS)) {
                for (Path segment : DurableFiles.list(directory.resolve("current"), "log_inprogress_")) {
                    durableSegments.put(segment, Files.readAllBytes(segment));
                }
                writerStopped.countDown();
                throw new PowerLost();
            }
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
    }

    /// Prevents all further flushes.
    void cutPower() throws InterruptedException {
        powerOff.countDown();
        var _ = writerStopped.await(NEXT_FLUSH.toMillis(), TimeUnit.MILLISECONDS);
    }

    /// Call this after Ratis was closed, which has written its buffer. Only a random prefix of those bytes is
    /// kept, so the last record is usually torn.
    void restorePower() throws IOException {
        for (Map.Entry<Path, byte[]> durable : durableSegments.entrySet()) {
            byte[] bytes = Files.readAllBytes(durable.getKey());
            int firstUnsynced = Arrays.mismatch(bytes, durable.getValue());
            if (firstUnsynced >= 0 && firstUnsynced < bytes.length) {
                Arrays.fill(bytes, random.nextInt(firstUnsynced, bytes.length), bytes.length, (byte) 0);
                // The file is not truncated first, because the oracle may be reading it.
                Files.write(durable.getKey(), bytes, StandardOpenOption.WRITE);
                tally.count(Tally.Event.LOSSES_OF_UNSYNCED_WRITES);
            }
        }
        durableSegments.clear();
        powerOff = new CountDownLatch(1);
        writerStopped = new CountDownLatch(1);
    }

    long term() {
        try {
            return new VoteFile(directory).term();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /// Returns whether the entry is in a log file, or a snapshot covers its index.
    boolean holds(TermIndex entry) {
        while (true) {
            try {
                return isInLog(entry) || isInSnapshot(entry.getIndex());
            } catch (NoSuchFileException renamed) {
                // Ratis has just closed a segment, or is replacing the directory of the snapshots.
                if (Files.notExists(directory.resolve("current"))) {
                    return false;
                }
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    }

    private boolean isInLog(TermIndex entry) throws IOException {
        for (Path file : DurableFiles.list(directory.resolve("current"), "log_")) {
            Matcher name = SEGMENT.matcher(file.getFileName().toString());
            if (name.matches()
                    && Long.parseLong(name.group(1)) <= entry.getIndex()
                    && (name.group(2) == null || entry.getIndex() <= Long.parseLong(name.group(2)))
                    && contains(Files.readAllBytes(file), entry)) {
                return true;
            }
        }
        return false;
    }

    private static boolean contains(byte[] segment, TermIndex entry) {
        CodedInputStream records = CodedInputStream.newInstance(segment);
        try {
            records.skipRawBytes(HEADER_BYTES);
            for (int size = records.readRawVarint32(); size > 0; size = records.readRawVarint32()) {
                LogEntryProto found = LogEntryProto.parseFrom(records.readRawBytes(size));
                records.skipRawBytes(CHECKSUM_BYTES);
                if (TermIndex.valueOf(found).equals(entry)) {
                    return true;
                }
            }
            return false;
        } catch (IOException endOfSegment) {
            return false;
        }
    }

    private boolean isInSnapshot(long index) throws IOException {
        try (var files = Files.newDirectoryStream(directory.resolve("sm"))) {
            for (Path file : files) {
                Matcher name = SNAPSHOT.matcher(file.getFileName().toString());
                if (name.matches()) {
                    snapshotIndex.accumulateAndGet(Long.parseLong(name.group(1)), Math::max);
                }
            }
        }
        return snapshotIndex.get() >= index;
    }
}
