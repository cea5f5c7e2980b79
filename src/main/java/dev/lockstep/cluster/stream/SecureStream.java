package dev.lockstep.cluster.stream;

import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/// A connection with TLS. Each system call reads or writes several TLS records, which halves the cost of the
/// system calls.
public final class SecureStream implements Stream {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private final PlainStream plain;
    private final SSLEngine engine;
    private final Admission admission;
    private final Runnable release;

    /// The native memory of the buffers, or null if the buffers are on the heap.
    private final @Nullable Arena memory;

    /// The reference count of the native memory. The count is 1 for the open stream, plus 1 for each read or
    /// write in progress, so that the memory is never freed while it is in use. Guarded by `this`.
    private int users = 1;

    private boolean isClosed;
    /// The bytes that have been received from the socket but not decrypted yet. The buffer is kept in read mode.
    private final ByteBuffer received;
    /// The decrypted bytes that no caller has read yet. The buffer is kept in read mode.
    private final ByteBuffer opened;
    private final ByteBuffer sent;

    /// The TLS engine of one stream.
    ///
    /// @param isNative whether the engine is faster with direct buffers
    /// @param bufferRecords the number of TLS records that one system call may read or write, at least 2
    /// @param release frees the engine. The action runs once, when the stream is closed and no longer in use
    public record Tls(SSLEngine engine, boolean isNative, int bufferRecords, Runnable release) {}

    /// An authorization check that runs before each write, because a connection may stay open after the other
    /// node was removed from the cluster.
    @FunctionalInterface
    public interface Admission {
        /// @param session holds the certificate of the other side
        /// @throws IOException if the other side may not receive anything
        void require(SSLSession session) throws IOException;
    }

    /// Runs the TLS handshake, in which each side proves that it has its private key.
    ///
    /// @throws IOException if the key of either side is not accepted; the stream is then closed
    @SuppressWarnings("MustBeClosedChecker") // The arena lives as long as the stream, and close() frees it.
    public SecureStream(PlainStream plain, Tls tls, Admission admission) throws IOException {
        this.plain = plain;
        this.engine = tls.engine();
        this.admission = admission;
        this.release = tls.release();
        this.memory = tls.isNative() ? Arena.ofShared() : null;
        int recordBytes = engine.getSession().getPacketBufferSize();
        this.received = buffer(memory, tls.bufferRecords() * recordBytes).flip();
        this.sent = buffer(memory, tls.bufferRecords() * recordBytes);
        // BoringSSL's engine requires the output buffer to be as large as the encrypted record.
        this.opened = buffer(memory, Math.max(recordBytes, engine.getSession().getApplicationBufferSize()))
                .flip();
        try {
            plain.reading(this::prove);
        } catch (IOException | RuntimeException failed) {
            close();
            throw failed;
        }
    }

    private static ByteBuffer buffer(@Nullable Arena memory, int bytes) {
        return memory == null
                ? ByteBuffer.allocate(bytes)
                : memory.allocate(bytes).asByteBuffer();
    }

    private void prove() throws IOException {
        engine.beginHandshake();
        answer();
        while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
            unwrap(opened.clear());
            opened.flip();
            answer();
        }
    }

    private void answer() throws IOException {
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> engine.getDelegatedTask().run();
                case NEED_WRAP -> {
                    wrap(NOTHING);
                    flush();
                }
                default -> {
                    return;
                }
            }
        }
    }

    @Override
    public void read(ByteBuffer target) throws IOException {
        use(() -> plain.reading(() -> decrypt(target)));
    }

    private void decrypt(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            if (opened.hasRemaining()) {
                int size = Math.min(opened.remaining(), target.remaining());
                target.put(opened.slice(opened.position(), size));
                opened.position(opened.position() + size);
            } else if (target.remaining() >= opened.capacity()) {
                unwrap(target);
                answer();
            } else {
                unwrap(opened.clear());
                opened.flip();
                answer();
            }
        }
    }

    /// Decrypts at most one TLS record.
    private void unwrap(ByteBuffer target) throws IOException {
        SSLEngineResult result = engine.unwrap(received, target);
        while (result.getStatus() == Status.BUFFER_UNDERFLOW) {
            if (!needsBytes(result.getHandshakeStatus())) {
                // No read from the socket is needed, because BoringSSL has continued the handshake with bytes
                // that it had already buffered.
                return;
            }
            received.compact();
            try {
                plain.readSome(received);
            } finally {
                received.flip();
            }
            result = engine.unwrap(received, target);
        }
        require(result);
    }

    private static boolean needsBytes(HandshakeStatus status) {
        return status == HandshakeStatus.NEED_UNWRAP || status == HandshakeStatus.NOT_HANDSHAKING;
    }

    private static void require(SSLEngineResult result) throws IOException {
        if (result.getStatus() != Status.OK) {
            throw new EOFException("the other side closed the connection");
        }
    }

    @Override
    public void write(ByteBuffer source) throws IOException {
        use(() -> encrypt(source));
    }

    private void encrypt(ByteBuffer source) throws IOException {
        admission.require(engine.getSession());
        while (source.hasRemaining()) {
            wrap(source);
            if (sent.remaining() < engine.getSession().getPacketBufferSize()) {
                flush();
            }
        }
        flush();
    }

    /// Encrypts at most one TLS record.
    private void wrap(ByteBuffer source) throws IOException {
        require(engine.wrap(source, sent));
    }

    private void flush() throws IOException {
        plain.write(sent.flip());
        sent.clear();
    }

    private void use(PlainStream.Action action) throws IOException {
        synchronized (this) {
            if (isClosed) {
                throw new ClosedChannelException();
            }
            users++;
        }
        try {
            action.run();
        } finally {
            leave();
        }
    }

    private void leave() {
        synchronized (this) {
            users--;
            if (users > 0) {
                return;
            }
        }
        release.run();
        if (memory != null) {
            memory.close();
        }
    }

    @Override
    public void close() {
        plain.close();
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
        }
        leave();
    }
}
