package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Polls the databases whose next image waits for a program that only reads them. The folder's watch has no event for
/// the end of such a program. Only the control loop uses this class.
final class AwaitedReaders {
    private static final long POLL_NANOS = 40_000_000;
    /// A step that is still needed fails again within this time.
    private static final long KEPT_NANOS = 5_000_000_000L;
    /// Further databases are updated by the ordinary retries.
    private static final int PATHS_MAX = 64;

    private final FolderRoot root;
    private final Consumer<RelativePath> closed;
    private final LongSupplier clock;
    /// When each database was last found open by a step.
    private final Map<RelativePath, Long> awaited = new TreeMap<>();
    private long nextNanos;

    AwaitedReaders(FolderRoot root, Consumer<RelativePath> closed, LongSupplier clock) {
        this.root = root;
        this.closed = closed;
        this.clock = clock;
    }

    void add(RelativePath path) {
        nextNanos = awaited.isEmpty() ? clock.getAsLong() + POLL_NANOS : nextNanos;
        if (awaited.size() < PATHS_MAX || awaited.containsKey(path)) {
            awaited.put(path, clock.getAsLong());
        }
    }

    void pollIfDue() {
        long nowNanos = clock.getAsLong();
        if (restNanos(nowNanos) > 0) {
            return;
        }
        nextNanos = nowNanos + POLL_NANOS;
        awaited.entrySet().removeIf(one -> {
            boolean isOpen = Io.orElse(new DatabaseFiles(root, one.getKey())::isOpenInAnyMode, false);
            if (!isOpen) {
                closed.accept(one.getKey());
            }
            return !isOpen || nowNanos - one.getValue() > KEPT_NANOS;
        });
    }

    long restNanos(long nowNanos) {
        return awaited.isEmpty() ? Long.MAX_VALUE : Math.max(0, nextNanos - nowNanos);
    }
}
