package dev.lockstep.replication.transfer;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Counts the voters that hold one content durably, until they are a majority. Thread-safe.
final class WriteQuorum {
    private final int voters;
    private final int needed;
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    /// Further answers, each requested only if those that are expected do not suffice.
    private final Deque<Runnable> reserve = new ArrayDeque<>();
    private final List<String> reasons = new ArrayList<>();
    private int holders;
    private int expected;

    /// @param expected how many voters are being asked already
    WriteQuorum(int voters, int expected) {
        this.voters = voters;
        this.needed = voters / 2 + 1;
        this.expected = expected;
    }

    /// @return completes once a majority holds the content; fails if too few voters can
    CompletableFuture<Void> reached() {
        decide();
        return reached;
    }

    /// Call once for each expected answer.
    ///
    /// @param reason why a voter does not hold the content, if a person can change that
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

    /// Instead of an answer: nobody knows when it comes.
    ///
    /// @param request leads to a call of [#answered]
    void markLate(Runnable request) {
        synchronized (this) {
            expected--;
            reserve.addLast(request);
        }
        decide();
    }

    /// @param request leads to a call of [#answered]
    void reserve(Runnable request) {
        synchronized (this) {
            reserve.addLast(request);
        }
        decide();
    }

    /// Makes a request of the reserve now, because an expected answer is slow. Does nothing if it was made already.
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
            } else if (expected == 0) {
                reached.completeExceptionally(new NoMajority(holders, voters, reasons));
            }
        }
        if (next != null) {
            next.run();
            decide();
        }
    }
}
