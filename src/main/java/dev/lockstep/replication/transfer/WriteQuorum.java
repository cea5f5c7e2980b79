package dev.lockstep.replication.transfer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Counts the voters that have durably stored the content of one file, until they are a majority. Thread-safe.
final class WriteQuorum {
    private final int voters;
    private final int needed;
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    /// The fallback requests, each of which asks one more voter to store the file. A fallback request is sent
    /// only if the voters that were already asked can no longer form a majority.
    private final Deque<Runnable> reserve = new ArrayDeque<>();
    private final List<String> reasons = new ArrayList<>();
    private int holders;
    private int expected;

    /// @param expected the number of voters that are already being asked
    WriteQuorum(int voters, int expected) {
        this.voters = voters;
        this.needed = voters / 2 + 1;
        this.expected = expected;
    }

    /// Returns a future that completes once a majority holds the content, and fails if too few voters can store
    /// it.
    CompletableFuture<Void> reached() {
        decide();
        return reached;
    }

    /// Records the answer of one voter. Call this exactly once for each expected answer.
    ///
    /// @param reason why the voter does not hold the content, if an administrator can fix the cause; otherwise
    ///     null
    void answered(boolean isHolder, @Nullable String reason) {
        synchronized (this) {
            expected--;
            holders += isHolder ? 1 : 0;
            if (reason != null) {
                reasons.add(reason);
            }
        }
        decide();
    }

    /// Stops waiting for a voter that does not respond. The voter is asked again only after all other fallbacks.
    /// Call this instead of [#answered].
    ///
    /// @param request asks the voter again; must lead to a call of [#answered]
    void markLate(Runnable request) {
        synchronized (this) {
            expected--;
            reserve.addLast(request);
        }
        decide();
    }

    /// Adds a fallback request.
    ///
    /// @param request asks one more voter; must lead to a call of [#answered]
    void reserve(Runnable request) {
        synchronized (this) {
            reserve.addLast(request);
        }
        decide();
    }

    /// Makes a fallback request immediately (a hedged request), because an expected answer is slow. Does nothing
    /// if that request has already been made.
    void hedge(Runnable request) {
        synchronized (this) {
            if (reached.isDone() || !reserve.remove(request)) {
                return;
            }
            expected++;
        }
        request.run();
    }

    private void decide() {
        Runnable next;
        synchronized (this) {
            if (holders >= needed) {
                reached.complete(null);
            }
            next = holders + expected < needed ? reserve.pollFirst() : null;
            if (next != null) {
                expected++;
            } else if (expected == 0 && !reached.isDone()) {
                reached.completeExceptionally(new NoMajority(holders, voters, reasons));
            }
        }
        if (next != null) {
            next.run();
            decide();
        }
    }
}
