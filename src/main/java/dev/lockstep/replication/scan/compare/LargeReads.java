package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.compare.FileReader.StableRead;
import dev.lockstep.replication.scan.observed.Subtree;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Reads large files outside the control loop, which owns this class.
public final class LargeReads {
    private final FolderScanner scanner;
    private final Background background;
    private final LongSupplier clock;
    private final LongFunction<EditedBytes> edited;
    /// With the sequence numbers of their hints.
    private final Map<RelativePath, Long> reading = new HashMap<>();
    /// Their paths are compared next.
    private final Map<RelativePath, Finished> finished = new HashMap<>();

    /// @param nextSequence for the changes since the read began
    public record Finished(long nextSequence, long tookNanos) {}

    /// @param edited takes the bytes of a rewritten file of a size
    public LargeReads(
            FolderScanner scanner, Background background, LongSupplier clock, LongFunction<EditedBytes> edited) {
        this.edited = edited;
        this.scanner = scanner;
        this.background = background;
        this.clock = clock;
    }

    /// @param ended receives false if the file has changed meanwhile, or cannot be read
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
        try {
            return Optional.ofNullable(
                    scanner.readLarge(path, file.earlier(), file.isRewritten() ? edited : _ -> EditedBytes.UNUSED));
        } catch (IOException unreadableNow) {
            return Optional.empty();
        }
    }

    public @Nullable Finished take(RelativePath path) {
        return finished.remove(path);
    }

    /// The files that are being read.
    public Set<RelativePath> paths() {
        return reading.keySet();
    }

    public long oldestSequence(Subtree subtree) {
        return reading.entrySet().stream()
                .filter(one -> subtree.contains(one.getKey()))
                .mapToLong(Map.Entry::getValue)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
