package dev.lockstep.interfaces.api.request;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Admission control for the API: limits the heap that the requests in progress may use. A request that needs
/// little memory is always admitted, so that a busy node still responds to `status` and `sync`. Thread-safe.
public final class AdmissionControl {
    /// The heap reserved for one upload, including its buffers.
    public static final int UPLOAD_BYTES = 128 << 10;
    public static final int DOWNLOAD_BYTES = 40 << 10;
    /// The heap reserved for an archive, or for another response that is streamed while the catalog is read.
    public static final int STREAM_BYTES = 512 << 10;
    /// A parsed path or JSON document may use this many times its length in heap.
    public static final int PARSED = 32;

    private static final int BYTES_MAX = 32 << 20;
    /// Guests may use only three quarters of the limit. The rest is kept for administrators and credentials.
    private static final int GUEST_BYTES_MAX = BYTES_MAX / 4 * 3;
    private static final int LITTLE_BYTES = 16 << 10;
    /// The maximum number of long lists that are built concurrently. Each list can use several megabytes until it
    /// is serialized.
    private static final int TURNS = 3;
    private static final long TURN_SECONDS_MAX = 10;

    private final Semaphore all = new Semaphore(BYTES_MAX);
    private final Semaphore ofGuests = new Semaphore(GUEST_BYTES_MAX);
    private final Semaphore turns = new Semaphore(TURNS, true);

    /// Thrown when the node has no capacity for a request at the moment.
    public static final class Busy extends IOException {
        private Busy() {
            super("this node has too many uploads, downloads or large responses in progress; try again in a moment");
        }
    }

    public Share share(boolean isGuest) {
        return new Share(isGuest);
    }

    /// The reservations of one request. Only the thread of that request uses this object.
    public final class Share implements AutoCloseable {
        private final boolean isGuest;
        private int reserved;
        private boolean hasTurn;

        private Share(boolean isGuest) {
            this.isGuest = isGuest;
        }

        /// Reserves heap until the request ends. A response that is larger than the limit reserves the whole
        /// limit.
        public void reserve(long wanted) throws Busy {
            int bytes = (int) Math.min(wanted, (isGuest ? GUEST_BYTES_MAX : BYTES_MAX) - reserved);
            if (wanted <= LITTLE_BYTES) {
                return;
            }
            if (isGuest && !ofGuests.tryAcquire(bytes)) {
                throw new Busy();
            }
            if (!all.tryAcquire(bytes)) {
                ofGuests.release(isGuest ? bytes : 0);
                throw new Busy();
            }
            reserved += bytes;
        }

        /// Waits for a turn, which is a permit to build a long list.
        public void awaitTurn() throws Busy, InterruptedException {
            hasTurn = hasTurn || turns.tryAcquire(TURN_SECONDS_MAX, TimeUnit.SECONDS);
            if (!hasTurn) {
                throw new Busy();
            }
        }

        /// Releases the turn. Call this before sending the response, because a slow client can delay the sending.
        void endTurn() {
            turns.release(hasTurn ? 1 : 0);
            hasTurn = false;
        }

        @Override
        public void close() {
            endTurn();
            all.release(reserved);
            ofGuests.release(isGuest ? reserved : 0);
            reserved = 0;
        }
    }
}
