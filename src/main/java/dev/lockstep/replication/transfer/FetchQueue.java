package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.link.CongestionWindow;
import dev.lockstep.cluster.link.RateLimit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The calls that fetch bytes from one far peer. Each starts when the window of the line has room, those for smaller
/// contents first, so that a document does not wait for a video. Thread-safe.
final class FetchQueue {
    /// Contents at a time. Bounds the open files; the window bounds the memory.
    private static final int CONTENTS_MAX = 64;

    private final CongestionWindow window;
    private final RateLimit limit;
    private final Semaphore places = new Semaphore(CONTENTS_MAX, true);
    private final Queue<Ticket> waiting = new PriorityQueue<>(Comparator.<Ticket>comparingLong(one -> one.rank.bytes())
            .thenComparingLong(one -> one.rank.number())
            .thenComparingLong(one -> one.number));
    private long issued;

    FetchQueue(CongestionWindow window, RateLimit limit) {
        this.window = window;
        this.limit = limit;
    }

    Semaphore places() {
        return places;
    }

    /// The place of all calls for one content. Of equally large contents one is finished before the next begins.
    record Rank(long bytes, long number) {}

    /// @param bytes all that will be fetched of the content
    synchronized Rank rank(long bytes) {
        return new Rank(bytes, issued++);
    }

    /// @param bytes of the answer
    /// @return must be closed when the answer has been used, or is not wanted any more
    Ticket add(Rank rank, int bytes, Supplier<CompletableFuture<Bytes>> call) {
        Ticket ticket;
        synchronized (this) {
            ticket = new Ticket(rank, issued++, bytes, call);
            waiting.add(ticket);
        }
        admit();
        return ticket;
    }

    private void admit() {
        List<Runnable> starts = new ArrayList<>();
        synchronized (this) {
            while (!waiting.isEmpty() && window.hasRoom()) {
                Ticket next = waiting.remove();
                CongestionWindow.Flight flight = window.begin(next.bytes);
                next.flight = flight;
                starts.add(() -> next.start(flight));
            }
        }
        starts.forEach(Runnable::run);
    }

    /// One call.
    final class Ticket implements AutoCloseable {
        private final Rank rank;
        private final long number;
        private final int bytes;
        private final Supplier<CompletableFuture<Bytes>> call;
        private final CompletableFuture<Bytes> answer = new CompletableFuture<>();
        /// Guarded by the queue.
        private CongestionWindow.@Nullable Flight flight;

        private Ticket(Rank rank, long number, int bytes, Supplier<CompletableFuture<Bytes>> call) {
            this.rank = rank;
            this.number = number;
            this.bytes = bytes;
            this.call = call;
        }

        CompletableFuture<Bytes> answer() {
            return answer;
        }

        private void start(CongestionWindow.Flight begun) {
            Runnable send = () -> {
                var _ = call.get().whenComplete((received, failure) -> {
                    if (failure == null) {
                        window.arrived(begun);
                    }
                    boolean _ = failure == null ? answer.complete(received) : answer.completeExceptionally(failure);
                });
            };
            long pauseNanos = limit.take(bytes).toNanos();
            if (pauseNanos == 0) {
                send.run();
            } else {
                CompletableFuture.delayedExecutor(pauseNanos, TimeUnit.NANOSECONDS)
                        .execute(send);
            }
        }

        /// Frees its room in the window. A call under way keeps it until its end.
        @Override
        public void close() {
            CongestionWindow.Flight begun;
            synchronized (FetchQueue.this) {
                begun = flight;
                flight = null;
                if (begun == null) {
                    waiting.remove(this);
                    return;
                }
            }
            var _ = answer.whenComplete((_, _) -> {
                window.end(begun);
                admit();
            });
        }
    }
}
