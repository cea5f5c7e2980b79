package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.HeapBudget;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Admission control for the API: limits the heap that the requests in progress may use. A request that needs
/// little memory is always admitted, so that a busy node still responds to `status` and `sync`. Thread-safe.
public final class AdmissionControl {
    /// The heap reserved for one upload, including its buffers.
    public static final int UPLOAD_BYTES = 128 << 10;
    public static final int DOWNLOAD_BYTES = 40 << 10;
    /// The heap reserved for an archive, or for another response that is streamed while the catalog is read.
    public static final int STREAM_BYTES = 512 << 10;
    /// The estimated heap usage of a parsed path or JSON document, as a multiple of the length of its text.
    public static final int PARSED = 32;

    private static final int BYTES_MAX = HeapBudget.REQUESTS.bytes();
    /// Guests (unprivileged local users) and mirrors may use only three quarters of the heap limit. The rest is
    /// reserved for administrators and for other clients with credentials.
    private static final int GUEST_BYTES_MAX = BYTES_MAX / 4 * 3;
    /// Mirrors may use only this part of the guests' share, so that local users are still served.
    private static final int MIRROR_BYTES_MAX = 20 << 20;

    private static final int LITTLE_BYTES = 16 << 10;
    /// The maximum number of large responses, such as directory listings, that are built concurrently. Each such
    /// response can use several megabytes until it is serialized.
    private static final int TURNS = 3;
    /// The maximum number of mirrors whose requests use a processor at the same time. Hundreds of mirrors react to
    /// each change at once, and would otherwise take the processors away from replication.
    private static final int MIRROR_TURNS = Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 2, 4);

    private static final long TURN_SECONDS_MAX = 10;

    private final Semaphore all = new Semaphore(BYTES_MAX);
    private final Semaphore ofGuests = new Semaphore(GUEST_BYTES_MAX);
    private final Semaphore ofMirrors = new Semaphore(MIRROR_BYTES_MAX);
    private final Semaphore fileTurns = new Semaphore(MIRROR_TURNS, true);
    private final Semaphore usualTurns = new Semaphore(TURNS, true);
    private final Semaphore mirrorTurns = new Semaphore(MIRROR_TURNS, true);

    /// Thrown when the node has no capacity for a request at the moment.
    public static final class Busy extends IOException {
        private Busy() {
            super("this node has too many uploads, downloads or large responses in progress; try again in a moment");
        }
    }

    public Share share(boolean isGuest) {
        return isGuest
                ? new Share(List.of(ofGuests, all), GUEST_BYTES_MAX, usualTurns)
                : new Share(List.of(all), BYTES_MAX, usualTurns);
    }

    public Share shareOfMirror() {
        return new Share(List.of(ofMirrors, ofGuests, all), MIRROR_BYTES_MAX, mirrorTurns);
    }

    /// The resources that one request has reserved: heap memory, and possibly a permit to build a large response.
    /// Only the thread of that request uses this object.
    public final class Share implements AutoCloseable {
        private final List<Semaphore> budgets;
        private final int bytesMax;
        private Semaphore turns;
        private int reserved;
        private boolean hasTurn;

        private Share(List<Semaphore> budgets, int bytesMax, Semaphore turns) {
            this.budgets = budgets;
            this.bytesMax = bytesMax;
            this.turns = turns;
        }

        /// Reserves `wanted` bytes of heap until the request ends. The reservation is capped at the total
        /// limit for all requests, so that even a very large response can be admitted.
        public void reserve(long wanted) throws Busy {
            int bytes = (int) Math.min(wanted, bytesMax - reserved);
            if (wanted <= LITTLE_BYTES) {
                return;
            }
            for (int taken = 0; taken < budgets.size(); taken++) {
                if (!budgets.get(taken).tryAcquire(bytes)) {
                    budgets.subList(0, taken).forEach(budget -> budget.release(bytes));
                    throw new Busy();
                }
            }
            reserved += bytes;
        }

        /// Waits for one of the few permits to build a large response, such as a directory listing.
        public void awaitTurn() throws Busy, InterruptedException {
            hasTurn = hasTurn || turns.tryAcquire(TURN_SECONDS_MAX, TimeUnit.SECONDS);
            if (!hasTurn) {
                throw new Busy();
            }
        }

        /// Does some work with the permit of [#awaitTurn], and keeps the permit only if the request had it
        /// before.
        public <T> T inTurn(Supplier<T> work) throws Busy, InterruptedException {
            boolean hadTurn = hasTurn;
            awaitTurn();
            T result = work.get();
            if (!hadTurn) {
                endTurn();
            }
            return result;
        }

        /// Waits for a permit to verify a large file. These permits are separate, because verifying can take
        /// long.
        public void awaitFileTurn() throws Busy, InterruptedException {
            endTurn();
            turns = fileTurns;
            awaitTurn();
        }

        /// Takes a permit again after [#endTurn], without a timeout, because a response that has begun cannot be
        /// refused.
        public void resumeTurn() throws InterruptedException {
            turns.acquire();
            hasTurn = true;
        }

        /// Releases the permit from [#awaitTurn]. Call this before sending the response, so that a slow client
        /// cannot keep the permit.
        public void endTurn() {
            turns.release(hasTurn ? 1 : 0);
            hasTurn = false;
        }

        @Override
        public void close() {
            endTurn();
            budgets.forEach(budget -> budget.release(reserved));
            reserved = 0;
        }
    }
}
