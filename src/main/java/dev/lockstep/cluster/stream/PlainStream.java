package dev.lockstep.cluster.stream;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/// A connection without encryption.
public final class PlainStream implements Stream {
    /// The write timeout is long, because a receiver may be waiting for free disk space.
    private static final Duration WRITE_TIMEOUT = Duration.ofMinutes(2);

    private final SocketChannel socket;
    private final LongConsumer sent;
    private final Watchdog reads;
    private final Watchdog writes = new Watchdog(WRITE_TIMEOUT);

    /// @param socket a connected socket in blocking mode, which is closed together with this stream
    /// @param readTimeout the maximum time without any data during a read
    public PlainStream(SocketChannel socket, Duration readTimeout) {
        this(socket, readTimeout, _ -> {});
    }

    /// @param sent receives the size of each write
    public PlainStream(SocketChannel socket, Duration readTimeout, LongConsumer sent) {
        this.sent = sent;
        this.socket = socket;
        this.reads = new Watchdog(readTimeout);
    }

    @Override
    public void read(ByteBuffer target) throws IOException {
        reading(() -> {
            while (target.hasRemaining()) {
                readSome(target);
            }
        });
    }

    /// Runs an action that reads from the socket. If no byte arrives within the read timeout, the socket is
    /// closed.
    void reading(Action action) throws IOException {
        reads.guard(action);
    }

    /// Reads at least one byte. This method has no timeout, so call it inside [#reading].
    void readSome(ByteBuffer target) throws IOException {
        if (socket.read(target) < 0) {
            throw new EOFException("the other side closed the connection");
        }
        reads.moved();
    }

    @Override
    public void write(ByteBuffer source) throws IOException {
        writes.guard(() -> {
            while (source.hasRemaining()) {
                sent.accept(socket.write(source));
            }
        });
    }

    @FunctionalInterface
    interface Action {
        void run() throws IOException;
    }

    /// Enforces a timeout by closing the socket, because a blocking socket has no timeout of its own. Many short
    /// reads or writes share one timer.
    private final class Watchdog {
        private final Duration timeout;
        private volatile long movedNanos;
        private int actions;
        private boolean isSet;
        private boolean isExpired;

        Watchdog(Duration timeout) {
            this.timeout = timeout;
        }

        void moved() {
            movedNanos = System.nanoTime();
        }

        void guard(Action action) throws IOException {
            begin();
            try {
                action.run();
            } catch (IOException failed) {
                throw isExpired()
                        ? new IOException("the connection timed out after " + timeout.toSeconds() + " s", failed)
                        : failed;
            } finally {
                end();
            }
        }

        private synchronized void begin() {
            moved();
            actions++;
            if (!isSet) {
                check();
            }
        }

        private synchronized void end() {
            actions--;
        }

        private synchronized boolean isExpired() {
            return isExpired;
        }

        private synchronized void check() {
            long leftNanos = movedNanos + timeout.toNanos() - System.nanoTime();
            isSet = actions > 0 && leftNanos > 0;
            if (isSet) {
                var _ = ForkJoinPool.commonPool().schedule(this::check, leftNanos, TimeUnit.NANOSECONDS);
            } else if (actions > 0) {
                isExpired = true;
                close();
            }
        }
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException broken) {
            // The error does not matter, because the connection is no longer used.
        }
    }
}
