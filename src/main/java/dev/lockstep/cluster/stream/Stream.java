package dev.lockstep.cluster.stream;

import java.io.IOException;
import java.nio.ByteBuffer;

/// A connection to another node. The methods block. Only one thread at a time may use a stream, but any thread
/// may close it.
public interface Stream extends AutoCloseable {
    /// Reads until the buffer is full.
    ///
    /// @throws java.io.EOFException if the other side closes the connection first
    /// @throws IOException          if the connection breaks or the other side is too slow
    void read(ByteBuffer target) throws IOException;

    /// Sends the remaining bytes of the buffer.
    ///
    /// @throws IOException if the connection breaks or the other side is too slow
    void write(ByteBuffer source) throws IOException;

    @Override
    void close();
}
