package dev.lockstep.replication.transfer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/// Fetches byte ranges of one file from one peer, in the order in which they are requested. Not thread-safe.
interface RangeSource extends AutoCloseable {
    /// Requests bytes without waiting for them.
    ///
    /// @param length at most [Transfer#RANGE_BYTES]
    Answer ask(long offset, int length);

    /// The answer to one request.
    @FunctionalInterface
    interface Answer {
        /// Waits for the bytes and returns them. The returned buffer is valid until the next answer is taken.
        ByteBuffer take() throws IOException;

        /// Waits for the bytes for a limited time, and returns whether they have arrived.
        default boolean arrivesWithin(Duration time) throws IOException {
            return true;
        }
    }

    @Override
    default void close() {}
}
