package dev.lockstep.replication.transfer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/// Fetches ranges of one content from one peer, in the order requested. Used by one thread.
interface RangeSource extends AutoCloseable {
    /// Requests bytes without waiting for them.
    ///
    /// @param length at most [Transfer#RANGE_BYTES]
    Answer ask(long offset, int length);

    /// The answer to one request.
    @FunctionalInterface
    interface Answer {
        /// Waits for the bytes.
        ///
        /// @return valid until the next answer is taken
        ByteBuffer take() throws IOException;

        /// Waits for the bytes for a limited time.
        ///
        /// @return false if they are late
        default boolean arrivesWithin(Duration time) throws IOException {
            return true;
        }
    }

    @Override
    default void close() {}
}
