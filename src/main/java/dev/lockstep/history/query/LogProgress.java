package dev.lockstep.history.query;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// Tracks which log index this node's catalog has applied, and when. Threads can wait until a log index is
/// applied. Thread-safe.
public final class LogProgress implements AutoCloseable {
    private static final long MARK_EVERY_NANOS = 1_000_000_000;
    /// The maximum number of samples that are kept. A sample is a log index with the time at which it was
    /// applied. At most one sample is taken per second, so the samples cover at least the last 30 seconds.
    private static final int MARKS_MAX = 30;

    private final Deque<Mark> marks = new ArrayDeque<>();
    private long logIndex;
    private boolean isClosed;

    private record Mark(long logIndex, long nanos) {}

    public LogProgress(long logIndex) {
        passed(logIndex);
    }

    /// Call this for each commit, after the catalog has applied it.
    public synchronized void passed(long index) {
        logIndex = Math.max(logIndex, index);
        mark();
        notifyAll();
    }

    private void mark() {
        long nowNanos = System.nanoTime();
        if (marks.isEmpty() || nowNanos - marks.getLast().nanos() > MARK_EVERY_NANOS) {
            marks.addLast(new Mark(logIndex, nowNanos));
        }
        if (marks.size() > MARKS_MAX) {
            marks.removeFirst();
        }
    }

    /// Returns whether the catalog applied this log index more than `age` ago. The result may lag by up to one
    /// second.
    synchronized boolean isOlder(long index, Duration age) {
        mark();
        long nowNanos = System.nanoTime();
        return marks.stream().anyMatch(mark -> mark.logIndex() >= index && nowNanos - mark.nanos() > age.toNanos());
    }

    /// Waits until the catalog has applied this log index.
    ///
    /// @return false if the timeout expires or the node is stopping
    public boolean await(long index, Duration timeout) throws InterruptedException {
        return await(index, timeout, () -> false);
    }

    /// @param isOver an additional condition that ends the wait. It is checked again after each [#wake]
    public synchronized boolean await(long index, Duration timeout, BooleanSupplier isOver)
            throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (logIndex < index && !isClosed && !isOver.getAsBoolean()) {
            long leftNanos = deadline - System.nanoTime();
            if (leftNanos <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
        return !isClosed;
    }

    public synchronized void wake() {
        notifyAll();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        notifyAll();
    }
}
