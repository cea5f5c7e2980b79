package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.scan.compare.FileReader.StableRead;
import dev.lockstep.replication.scan.observed.Subtree;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads large files in worker threads, so that they do not block the control loop. Only the control loop uses
/// this class.
public final class LargeReads {
    /// Further reads wait.
    private static final int AT_ONCE_MAX = 8;

    private final Semaphore permits = new Semaphore(AT_ONCE_MAX);
    private final FolderScanner scanner;
    private final Background background;
    private final LongSupplier clock;
    private final BiFunction<Long, Boolean, EditedBytes> edited;
    /// The files that are being read, each with the sequence number of the change hint that caused the read.
    private final Map<RelativePath, Long> reading = new HashMap<>();
    /// The finished reads. Each is kept until its path is compared with the folder index again.
    private final Map<RelativePath, Finished> finished = new HashMap<>();

    /// A completed read.
    ///
    /// @param nextSequence the sequence number to use for changes that were made after the read began
    public record Finished(long nextSequence, long tookNanos) {}

    /// @param edited is called with the size of a file and whether it was rewritten, and returns the callbacks
    ///     that receive the file's bytes
    public LargeReads(
            FolderScanner scanner,
            Background background,
            LongSupplier clock,
            BiFunction<Long, Boolean, EditedBytes> edited) {
        this.edited = edited;
        this.scanner = scanner;
        this.background = background;
        this.clock = clock;
    }

    /// Starts to read a file in a worker thread.
    ///
    /// @param ended is called in the control loop with true on success, or with false if the file changed during
    ///     the read or cannot be read
    public void begin(
            RelativePath path, ScanResult.Large file, long sequence, long nextSequence, Consumer<Boolean> ended) {
        reading.put(path, sequence);
        long begunNanos = clock.getAsLong();
        background.run(() -> read(path, file), read -> {
            reading.remove(path);
            if (read.isPresent()) {
                scanner.onRead(read.get(), path);
                finished.put(path, new Finished(nextSequence, clock.getAsLong() - begunNanos));
            }
            ended.accept(read.isPresent());
        });
    }

    private Optional<StableRead> read(RelativePath path, ScanResult.Large file) {
        permits.acquireUninterruptibly();
        try {
            return Optional.ofNullable(scanner.readLarge(path, file, size -> edited.apply(size, file.isRewritten())));
        } catch (IOException unreadableNow) {
            return Optional.empty();
        } finally {
            permits.release();
        }
    }

    public @Nullable Finished take(RelativePath path) {
        return finished.remove(path);
    }

    public Set<RelativePath> paths() {
        return Collections.unmodifiableSet(reading.keySet());
    }

    public long oldestSequence(Subtree subtree) {
        return reading.entrySet().stream()
                .filter(one -> subtree.contains(one.getKey()))
                .mapToLong(Map.Entry::getValue)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
