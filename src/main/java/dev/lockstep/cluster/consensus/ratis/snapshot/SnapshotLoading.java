package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Delays a snapshot from the leader until the previous one is loaded. After loading, the updater thread of Ratis
/// 3.3.0 marks that nothing is left to load, even if another snapshot has arrived meanwhile. Ratis would never
/// load that snapshot, and the node would wait forever for entries that its log no longer has.
///
/// Ratis does not report when the updater sets this mark. The updater's next step shows it: it applies an entry
/// or reads the applied index. Thread-safe.
public final class SnapshotLoading {
    /// The updater loads an announced snapshot after the current entry, unless the file could not be moved into
    /// place.
    private static final long UNTAKEN_NANOS = TimeUnit.SECONDS.toNanos(10);
    /// The leader gives up after 30 seconds and sends the snapshot again.
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long POLL_MILLIS = 100;

    private enum Phase {
        NONE,
        /// Ratis moves the snapshot into place and notifies the updater.
        ANNOUNCED,
        LOADING,
        /// The updater may not have marked the snapshot as loaded yet.
        LOADED,
        /// No snapshot is loaded any more.
        CLOSED
    }

    private volatile Phase phase = Phase.NONE;
    private volatile @Nullable Thread updater;

    /// Called when a snapshot has arrived. Ratis moves it into place when this returns.
    ///
    /// @throws IllegalStateException if the snapshot cannot be loaded now; the leader will send another one
    public synchronized void announce() {
        long start = System.nanoTime();
        try {
            while (isToWait(System.nanoTime() - start)) {
                wait(POLL_MILLIS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted before the snapshot could take its place", interrupted);
        }
        phase = Phase.ANNOUNCED;
    }

    private boolean isToWait(long waitedNanos) {
        return switch (phase) {
            case NONE -> false;
            case ANNOUNCED -> waitedNanos < UNTAKEN_NANOS;
            case LOADING, LOADED -> {
                if (waitedNanos >= LONGEST_NANOS) {
                    throw new IllegalStateException("the snapshot that came before is still being loaded");
                }
                yield true;
            }
            case CLOSED -> throw new IllegalStateException("no snapshot is loaded any more");
        };
    }

    /// Called by the updater.
    public synchronized void begin() {
        updater = Thread.currentThread();
        change(Phase.ANNOUNCED, Phase.LOADING);
    }

    public synchronized void end() {
        change(Phase.LOADING, Phase.LOADED);
    }

    /// Called when an entry is applied or the applied index is read.
    public void goesOn() {
        if (phase == Phase.LOADED && Thread.currentThread().equals(updater)) {
            change(Phase.LOADED, Phase.NONE);
        }
    }

    private synchronized void change(Phase from, Phase to) {
        if (phase == from) {
            phase = to;
            notifyAll();
        }
    }

    /// Threads that wait get an exception.
    public synchronized void close() {
        phase = Phase.CLOSED;
        notifyAll();
    }
}
