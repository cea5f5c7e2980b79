package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Delays a snapshot from the leader until the previous snapshot is loaded. In Ratis 3.3, the *updater* thread
/// applies log entries and loads snapshots. After loading a snapshot, the updater resets its "snapshot pending"
/// state, even if another snapshot has arrived in the meantime. Ratis would never load the second snapshot, and
/// the node would wait indefinitely for entries that its log no longer has.
///
/// Ratis does not report when the updater has reset that state. This class assumes that the reset is done as soon
/// as the updater applies an entry or reads the applied index. Thread-safe.
public final class SnapshotLoading {
    /// The maximum wait for Ratis to start loading a snapshot that has arrived. Loading normally starts once the
    /// current log entry is applied. Loading never starts if Ratis failed to move the snapshot file into the
    /// snapshot directory.
    private static final long UNTAKEN_NANOS = TimeUnit.SECONDS.toNanos(10);
    /// The maximum wait for the previous snapshot to load. The leader gives up after 30 seconds and resends the
    /// snapshot.
    private static final long LONGEST_NANOS = TimeUnit.SECONDS.toNanos(20);
    private static final long POLL_MILLIS = 100;

    private enum Phase {
        NONE,
        /// A snapshot has arrived. Ratis moves the file into the snapshot directory and notifies the thread
        /// that loads snapshots.
        ANNOUNCED,
        LOADING,
        /// The snapshot is loaded, but Ratis may not have cleared its internal "snapshot pending" state yet.
        LOADED,
        /// No further snapshots will be loaded.
        CLOSED
    }

    private volatile Phase phase = Phase.NONE;
    private volatile @Nullable Thread updater;

    /// Blocks until the previous snapshot is loaded. Called when a new snapshot has arrived. Ratis moves the new
    /// snapshot into the snapshot directory when this method returns.
    ///
    /// @throws IllegalStateException if the snapshot cannot be loaded now, in which case the leader sends a
    ///     snapshot again
    public synchronized void announce() {
        long start = System.nanoTime();
        try {
            while (isToWait(System.nanoTime() - start)) {
                wait(POLL_MILLIS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the previous snapshot to load", interrupted);
        }
        phase = Phase.ANNOUNCED;
    }

    private boolean isToWait(long waitedNanos) {
        return switch (phase) {
            case NONE -> false;
            case ANNOUNCED -> waitedNanos < UNTAKEN_NANOS;
            case LOADING, LOADED -> {
                if (waitedNanos >= LONGEST_NANOS) {
                    throw new IllegalStateException("the previous snapshot is still being loaded");
                }
                yield true;
            }
            case CLOSED -> throw new IllegalStateException("this node no longer accepts snapshots");
        };
    }

    /// Called when Ratis starts loading a snapshot, on the thread that does the loading.
    public synchronized void begin() {
        updater = Thread.currentThread();
        change(Phase.ANNOUNCED, Phase.LOADING);
    }

    public synchronized void end() {
        change(Phase.LOADING, Phase.LOADED);
    }

    /// Called when an entry is applied or the applied index is read. If the caller is the Ratis thread that
    /// loaded the previous snapshot, the call proves that the loading has completely finished.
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

    /// Refuses all further snapshots. Threads that are waiting in [#announce] get an exception.
    public synchronized void close() {
        phase = Phase.CLOSED;
        notifyAll();
    }
}
