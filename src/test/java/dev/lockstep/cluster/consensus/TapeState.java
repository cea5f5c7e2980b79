package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;

/// A replicated state for tests. It keeps every applied commit in order, and records the calls that the log
/// makes. Thread-safe.
public final class TapeState implements ReplicatedState {
    private final List<Commit> tape = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();
    private long appliedIndex;
    private long lastHandedIndex;
    private long pinnedIndex;
    private boolean refusesSyncPoints;
    private CompletableFuture<Void> syncPoints = CompletableFuture.completedFuture(null);
    private CountDownLatch installsMay = new CountDownLatch(0);
    private int repeated;
    private int installed;
    private volatile boolean isInstalling;
    private volatile int paddingBytes;

    /// Returns a copy of this state without the commits after `logIndex`, to simulate a crash.
    public synchronized TapeState upTo(long logIndex) {
        TapeState cut = new TapeState();
        tape.stream().filter(commit -> commit.logIndex() <= logIndex).forEach(cut.tape::add);
        cut.appliedIndex = Math.min(logIndex, appliedIndex);
        cut.installsMay = installsMay;
        return cut;
    }

    public synchronized List<Commit> tape() {
        return List.copyOf(tape);
    }

    public synchronized List<String> commands() {
        return tape.stream().map(commit -> commit.command().toUtf8()).toList();
    }

    public synchronized List<Throwable> failures() {
        return List.copyOf(failures);
    }

    /// Returns the number of commits that were delivered again after they had already been applied.
    public synchronized int repeated() {
        return repeated;
    }

    /// Returns how many times a snapshot has replaced the state.
    public synchronized int installed() {
        return installed;
    }

    @Override
    public synchronized long appliedIndex() {
        return appliedIndex;
    }

    @Override
    public synchronized int apply(Commit commit) {
        handed(commit.logIndex());
        if (commit.logIndex() <= appliedIndex) {
            repeated++;
            return 0;
        }
        tape.add(commit);
        appliedIndex = commit.logIndex();
        return 1;
    }

    @Override
    public synchronized void advance(long logIndex) {
        handed(logIndex);
        appliedIndex = Math.max(appliedIndex, logIndex);
    }

    private void handed(long logIndex) {
        if (logIndex < lastHandedIndex) {
            throw new IllegalStateException("log index " + logIndex + " was delivered after index " + lastHandedIndex);
        }
        lastHandedIndex = logIndex;
    }

    /// Returns the log index of the most recently started snapshot.
    public synchronized long pinnedIndex() {
        return pinnedIndex;
    }

    @Override
    public synchronized Pin pin() {
        long index = appliedIndex;
        pinnedIndex = index;
        List<String> lines = tape.stream()
                .map(commit -> commit.logIndex() + " " + commit.term() + " " + commit.command())
                .toList();
        return new Pin() {
            @Override
            public long logIndex() {
                return index;
            }

            @Override
            public void writeTo(Path file) throws IOException {
                Files.write(file, lines);
                try (RandomAccessFile padded = new RandomAccessFile(file.toFile(), "rw")) {
                    padded.setLength(padded.length() + paddingBytes);
                }
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void install(Path file, long logIndex) throws IOException {
        List<String> lines = linesBeforePadding(file);
        isInstalling = true;
        try {
            installsMay().await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException(interrupted);
        }
        isInstalling = false;
        install(lines, logIndex);
    }

    private static List<String> linesBeforePadding(Path file) throws IOException {
        List<String> lines = new ArrayList<>();
        try (BufferedReader in = Files.newBufferedReader(file)) {
            for (int first = in.read(); first > 0; first = in.read()) {
                lines.add((char) first + in.readLine());
            }
        }
        return lines;
    }

    /// Pads each future snapshot with the given number of zero bytes.
    public void padSnapshots(int bytes) {
        paddingBytes = bytes;
    }

    private synchronized CountDownLatch installsMay() {
        return installsMay;
    }

    private synchronized void install(List<String> lines, long logIndex) {
        tape.clear();
        for (String line : lines) {
            String[] words = line.split(" ", -1);
            Bytes command = Bytes.wrap(HexFormat.of().parseHex(words[2]));
            tape.add(new Commit(Long.parseLong(words[0]), Long.parseLong(words[1]), command));
        }
        appliedIndex = logIndex;
        lastHandedIndex = logIndex;
        installed++;
    }

    /// Blocks the loading of snapshots until the returned latch is released.
    public synchronized CountDownLatch holdInstalls() {
        installsMay = new CountDownLatch(1);
        return installsMay;
    }

    /// Returns whether a snapshot is being loaded.
    public boolean isInstalling() {
        return isInstalling;
    }

    @Override
    public synchronized CompletableFuture<Void> syncPoint(long logIndex) {
        if (logIndex < pinnedIndex) {
            failures.add(new IllegalStateException(
                    "the state at index " + pinnedIndex + " was used for a snapshot of index " + logIndex));
        }
        return refusesSyncPoints ? CompletableFuture.failedFuture(new IOException("no sync point")) : syncPoints;
    }

    /// Delays all `syncPoint` calls, which make commits durable outside of the log, until the returned future is
    /// completed.
    public synchronized CompletableFuture<Void> holdSyncPoints() {
        syncPoints = new CompletableFuture<>();
        return syncPoints;
    }

    /// Makes all `syncPoint` calls fail, as if the commits could not be made durable outside of the log.
    public synchronized void refuseSyncPoints() {
        refusesSyncPoints = true;
    }

    @Override
    public boolean isReadable(Bytes command) {
        return command.size() > 0;
    }

    @Override
    public synchronized void failed(Throwable cause) {
        failures.add(cause);
    }
}
