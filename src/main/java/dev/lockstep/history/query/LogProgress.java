package dev.lockstep.history.query;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// The log index that this node's catalog has applied, and when. Wakes threads that wait for an index.
/// Thread-safe.
public final class LogProgress implements AutoCloseable {
    private static final long MARK_EVERY_NANOS = 1_000_000_000;
    /// At one mark a second, the last half minute.
    private static final int MARKS_MAX = 30;

    private final Deque<Mark> marks = new ArrayDeque<>();
    private long logIndex;
    private boolean isClosed;

    private record Mark(long logIndex, long nanos) {}

    public LogProgress(long logIndex) {
        passed(logIndex);
    }

    /// Call for each commit, after the catalog has applied it.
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

    /// Whether the catalog applied this index longer than `age` ago. The answer may be up to a second late.
    synchronized boolean isOlder(long index, Duration age) {
        mark();
        long nowNanos = System.nanoTime();
        return marks.stream().anyMatch(mark -> mark.logIndex() >= index && nowNanos - mark.nanos() > age.toNanos());
    }

    /// Waits until the catalog has applied this index.
    ///
    /// @return false after the timeout, or if the node stops
    public boolean await(long index, Duration timeout) throws InterruptedException {
        return await(index, timeout, () -> false);
    }

    /// @param isOver ends the wait as well; asked again after each [#wake]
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
