package dev.lockstep.interfaces.api.request;

import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Bounds the heap that requests under way use: admission control for the API. A request that needs little is always
/// admitted, so that a busy node still answers `status` and `sync`. Thread-safe.
public final class AdmissionControl {
    /// An upload, with its buffers.
    public static final int UPLOAD_BYTES = 128 << 10;
    public static final int DOWNLOAD_BYTES = 40 << 10;
    /// An archive, or another answer that is written while the catalog is read.
    public static final int STREAM_BYTES = 512 << 10;
    /// A parsed path or JSON text may take this many times its length.
    public static final int PARSED = 32;

    private static final int BYTES_MAX = 32 << 20;
    /// Guests cannot take the room that administrators and credentials need.
    private static final int GUEST_BYTES_MAX = BYTES_MAX / 4 * 3;
    private static final int LITTLE_BYTES = 16 << 10;
    /// Long lists that are made at the same time; each may take some megabytes until it is serialized.
    private static final int TURNS = 3;
    private static final long TURN_SECONDS_MAX = 10;

    private final Semaphore all = new Semaphore(BYTES_MAX);
    private final Semaphore ofGuests = new Semaphore(GUEST_BYTES_MAX);
    private final Semaphore turns = new Semaphore(TURNS, true);

    /// The node has no room for a request now.
    public static final class Busy extends IOException {
        private Busy() {
            super("this node has too many uploads, downloads or long answers under way: try again in a moment");
        }
    }

    public Share share(boolean isGuest) {
        return new Share(isGuest);
    }

    /// The part of one request. Used by its thread.
    public final class Share implements AutoCloseable {
        private final boolean isGuest;
        private int reserved;
        private boolean hasTurn;

        private Share(boolean isGuest) {
            this.isGuest = isGuest;
        }

        /// Reserves heap until the request ends. An answer above the limit needs all of it.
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

        /// Waits until the request may make a long list.
        public void awaitTurn() throws Busy, InterruptedException {
            hasTurn = hasTurn || turns.tryAcquire(TURN_SECONDS_MAX, TimeUnit.SECONDS);
            if (!hasTurn) {
                throw new Busy();
            }
        }

        /// To be called before the answer is sent, which takes as long as the client likes.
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
