package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.link.CongestionWindow;
import dev.lockstep.cluster.link.NetworkLink;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/// Tracks the append requests that one follower has not acknowledged yet, and counts them against the congestion
/// window of the link to that follower.
///
/// Ratis 3.3 gives up on a request after a fixed timeout, and then resends its entries. This class extends that
/// timeout by the time that the entries may need on a slow link. Thread-safe.
final class UnconfirmedEntries {
    private final NetworkLink link;
    private final CongestionWindow window;
    private final Deque<Sent> requests = new ArrayDeque<>();

    /// @param timeoutNanos when Ratis gives up on the request
    /// @param allowance how much longer the request may take
    private record Sent(long lastIndex, CongestionWindow.Flight flight, long timeoutNanos, Duration allowance) {}

    UnconfirmedEntries(NetworkLink link) {
        this.link = link;
        this.window = link.entries();
    }

    synchronized void add(long lastIndex, int bytes) {
        long earlierBytes =
                requests.stream().mapToLong(one -> one.flight().bytes()).sum();
        long timeoutNanos = System.nanoTime() + RatisSettings.REQUEST_TIMEOUT.toNanos();
        requests.addLast(new Sent(lastIndex, window.begin(bytes), timeoutNanos, link.allowance(earlierBytes + bytes)));
    }

    /// Returns whether Ratis has given up on the last request, although that request may still be on its way.
    ///
    /// @param nextIndex the next entry to send, which changes if the follower has rejected a request
    synchronized boolean isLate(long nextIndex) {
        Sent last = requests.peekLast();
        if (last == null || last.lastIndex() + 1 != nextIndex) {
            return false;
        }
        long lateNanos = System.nanoTime() - last.timeoutNanos();
        return lateNanos >= 0 && lateNanos < last.allowance().toNanos();
    }

    synchronized boolean isFull() {
        return requests.size() >= RatisSettings.REQUESTS_MAX || (link.isFar() && !window.hasRoom());
    }

    synchronized void confirmed(long matchIndex) {
        while (!requests.isEmpty() && requests.getFirst().lastIndex() <= matchIndex) {
            CongestionWindow.Flight flight = requests.removeFirst().flight();
            window.arrived(flight);
            window.end(flight);
        }
    }

    /// Forgets all requests. Called when no more answers are expected.
    synchronized void clear() {
        requests.forEach(one -> window.end(one.flight()));
        requests.clear();
    }
}
