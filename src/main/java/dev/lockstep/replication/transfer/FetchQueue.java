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

/// Schedules the requests that fetch bytes from one peer over a high-latency link. A request starts when the
/// congestion window has enough space. Requests for smaller files start first, so that a document does not wait
/// for a video. Thread-safe.
final class FetchQueue {
    /// The maximum number of files that are fetched at the same time. This limit bounds the number of open files.
    /// Memory use is bounded separately, by the congestion window.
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

    /// The priority of all requests for one file. Smaller files are fetched first. Among files of the same size,
    /// the file that was queued first is fetched first.
    record Rank(long bytes, long number) {}

    /// Returns the priority for a new download.
    ///
    /// @param bytes the total number of bytes that will be fetched for the content
    synchronized Rank rank(long bytes) {
        return new Rank(bytes, issued++);
    }

    /// Queues a request for bytes from the peer.
    ///
    /// @param bytes the expected size of the answer
    /// @return a ticket, which the caller must close when it has used the answer or no longer needs it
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

    /// One request to the peer, either queued or in flight.
    final class Ticket implements AutoCloseable {
        private final Rank rank;
        private final long number;
        private final int bytes;
        private final Supplier<CompletableFuture<Bytes>> call;
        private final CompletableFuture<Bytes> answer = new CompletableFuture<>();
        /// The call's share of the congestion window; null unless the call has started. Guarded by the lock of
        /// the queue.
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

        /// Cancels a queued call, or releases the call's share of the congestion window. A running call keeps
        /// its share until it has finished.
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
