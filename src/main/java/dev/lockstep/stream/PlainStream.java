package dev.lockstep.stream;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// A connection without encryption.
public final class PlainStream implements Stream {
    /// Long, because a receiver may wait for free space on its disk.
    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(2);

    private final SocketChannel socket;
    private final Duration readTimeout;
    private volatile long movedNanos;

    /// @param socket      connected, in blocking mode; closed with this stream
    /// @param readTimeout the longest silence during a read
    public PlainStream(SocketChannel socket, Duration readTimeout) {
        this.socket = socket;
        this.readTimeout = readTimeout;
    }

    @Override
    public void read(ByteBuffer target) throws IOException {
        reading(() -> {
            while (target.hasRemaining()) {
                readSome(target);
            }
        });
    }

    /// Runs an action that reads from the socket, and closes the socket if no byte arrives for the read timeout.
    void reading(Action action) throws IOException {
        within(readTimeout, action);
    }

    /// Reads at least one byte, without a timeout of its own.
    void readSome(ByteBuffer target) throws IOException {
        if (socket.read(target) < 0) {
            throw new EOFException("the other side closed the connection");
        }
        movedNanos = System.nanoTime();
    }

    @Override
    public void write(ByteBuffer source) throws IOException {
        within(WRITE_TIMEOUT, () -> {
            while (source.hasRemaining()) {
                socket.write(source);
            }
        });
    }

    @FunctionalInterface
    interface Action {
        void run() throws IOException;
    }

    /// A blocking socket has no timeout of its own, so the socket is closed to end the action.
    private void within(Duration timeout, Action action) throws IOException {
        CompletableFuture<Void> done = new CompletableFuture<>();
        movedNanos = System.nanoTime();
        watch(done, timeout.toNanos());
        try {
            action.run();
        } catch (IOException failed) {
            throw done.isCompletedExceptionally()
                    ? new IOException("silent for " + timeout.toSeconds() + " s", failed)
                    : failed;
        } finally {
            done.complete(null);
        }
    }

    private void watch(CompletableFuture<Void> done, long timeoutNanos) {
        long leftNanos = movedNanos + timeoutNanos - System.nanoTime();
        if (leftNanos > 0) {
            Future<?> next = ForkJoinPool.commonPool()
                    .schedule(() -> watch(done, timeoutNanos), leftNanos, TimeUnit.NANOSECONDS);
            var _ = done.whenComplete((_, _) -> next.cancel(false));
        } else if (done.completeExceptionally(new TimeoutException())) {
            close();
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException broken) {
            // The connection is not used any more.
        }
    }
}
