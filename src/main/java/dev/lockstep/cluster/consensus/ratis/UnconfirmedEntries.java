package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.link.CongestionWindow;
import java.util.ArrayDeque;
import java.util.Deque;

/// Tracks the append requests that one follower has not acknowledged yet, and counts them against the congestion
/// window of the link to that follower. Thread-safe.
final class UnconfirmedEntries {
    private final CongestionWindow window;
    private final Deque<Sent> requests = new ArrayDeque<>();

    private record Sent(long lastIndex, CongestionWindow.Flight flight) {}

    UnconfirmedEntries(CongestionWindow window) {
        this.window = window;
    }

    /// @return the total size of all unacknowledged entries, in bytes
    synchronized long add(long lastIndex, int bytes) {
        requests.addLast(new Sent(lastIndex, window.begin(bytes)));
        return requests.stream().mapToLong(one -> one.flight().bytes()).sum();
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
