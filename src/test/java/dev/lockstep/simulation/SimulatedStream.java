package dev.lockstep.simulation;

import dev.lockstep.cluster.stream.Stream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One end of a stream between two simulated nodes. Both ends run blocking code, so the serving end needs its own
/// thread. The two threads take turns like coroutines: one runs only while the other waits for bytes. A run therefore
/// stays deterministic.
final class SimulatedStream implements Stream {
    private final Deque<ByteBuffer> received = new ArrayDeque<>();
    private final Semaphore turn = new Semaphore(0);
    private final SimulatedStream other;
    private boolean isClosed;

    private SimulatedStream(@Nullable SimulatedStream client) {
        this.other = client == null ? new SimulatedStream(this) : client;
    }

    /// Returns the client's end. Closing it lets `server` run to its end.
    static Stream to(Consumer<Stream> server) {
        SimulatedStream client = new SimulatedStream(null);
        Thread.startVirtualThread(() -> {
            client.other.turn.acquireUninterruptibly();
            try {
                server.accept(client.other);
            } finally {
                client.other.isClosed = true;
                client.turn.release();
            }
        });
        return client;
    }

    private void letOtherEndRun() {
        if (!other.isClosed) {
            other.turn.release();
            turn.acquireUninterruptibly();
        }
    }

    @Override
    public void read(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            if (received.isEmpty()) {
                letOtherEndRun();
            }
            ByteBuffer next = received.pollFirst();
            if (next == null) {
                throw new EOFException("the other end sends nothing more");
            }
            int length = Math.min(next.remaining(), target.remaining());
            target.put(next.slice(0, length));
            if (length < next.remaining()) {
                received.addFirst(next.position(length).slice());
            }
        }
    }

    @Override
    public void write(ByteBuffer source) throws IOException {
        if (other.isClosed) {
            throw new IOException("the other end has closed the stream");
        }
        other.received.addLast(
                ByteBuffer.allocate(source.remaining()).put(source).flip());
    }

    @Override
    public void close() {
        isClosed = true;
        letOtherEndRun();
    }
}
