package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Receiver;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Receives the request bodies of uploads. A client can give a large upload a name. If a named upload is
/// interrupted, the received part is kept for ten minutes so that the client can resume. Thread-safe.
public final class Uploads {
    private static final int BUFFER_BYTES = 64 << 10;
    /// The disk space that uploads must leave free for the log and the catalog.
    private static final long SPARE_BYTES = 256L << 20;
    private static final long SPACE_CHECK_BYTES = 64L << 20;
    /// The maximum number of interrupted uploads that are kept. Further interrupted uploads cannot be resumed.
    private static final int KEPT_MAX = 64;
    private static final long KEPT_MINUTES = 10;
    private static final Logger log = LoggerFactory.getLogger(Uploads.class);

    private final ContentStore store;
    private final Map<String, Upload> named = new ConcurrentHashMap<>();
    private final Semaphore kept = new Semaphore(KEPT_MAX);

    public Uploads(ContentStore store) {
        this.store = store;
    }

    /// @param inline the content if it is small enough to be sent in the log; empty if the content was written to
    ///     this node's staging directory instead
    record Received(Content.File file, Optional<Bytes> inline) {}

    /// Returns the number of bytes that this node has received for an upload, or 0 if the upload is unknown.
    public long receivedBytes(String name) {
        Upload upload = named.get(name);
        return upload == null ? 0 : upload.receivedBytes();
    }

    public void cancel(String name) {
        Upload upload = named.get(name);
        if (upload != null) {
            upload.close();
        }
    }

    /// @param name the name that the client chose for the upload; empty if the upload does not have to be
    ///     resumable
    /// @param offset the position in the file of the first byte of the stream
    /// @param length the length of the stream, or -1 if unknown
    /// @throws IllegalArgumentException if this node does not have all bytes before the offset
    public Body body(InputStream stream, String name, long offset, long length) {
        long received = receivedBytes(name);
        if (offset > received) {
            throw new IllegalArgumentException(
                    "this node has only " + received + " bytes of the upload: resume at that offset");
        }
        return new Body(stream, name, offset, length < 0 ? -1 : offset + length);
    }

    /// The body of one request.
    public final class Body {
        private final InputStream stream;
        private final String name;
        private final long offset;
        /// The size of the whole file, or -1 if unknown.
        private final long sizeBytes;

        private Body(InputStream stream, String name, long offset, long sizeBytes) {
            this.stream = stream;
            this.name = name;
            this.offset = offset;
            this.sizeBytes = sizeBytes;
        }

        boolean isSmall() {
            return sizeBytes >= 0 && sizeBytes <= Limits.INLINE_BYTES_MAX;
        }

        void cancel() {
            Uploads.this.cancel(name);
        }

        /// @return null if the disk does not have enough free space
        @Nullable
        Received receive() throws IOException {
            byte[] first = offset == 0 ? stream.readNBytes(Limits.INLINE_BYTES_MAX + 1) : new byte[0];
            if (offset == 0 && first.length <= Limits.INLINE_BYTES_MAX) {
                requireWhole(first.length, sizeBytes);
                Bytes bytes = Bytes.wrap(first);
                return new Received(new Content.File(Digest.of(bytes), first.length), Optional.of(bytes));
            }
            if (!store.hasRoom(Math.max(0, sizeBytes - offset) + SPARE_BYTES)) {
                return null;
            }
            Upload upload = offset == 0 ? begin() : named.get(name);
            if (upload == null || (upload.sizeBytes != sizeBytes && upload.sizeBytes >= 0 && sizeBytes >= 0)) {
                throw new IllegalArgumentException(
                        "this node has no partial upload with this name and size: restart the upload");
            }
            return receive(upload, first);
        }

        private Upload begin() throws IOException {
            cancel();
            Upload upload = new Upload(name, sizeBytes, store.receiveUnknown());
            if (!name.isEmpty()) {
                named.put(name, upload);
            }
            return upload;
        }

        private @Nullable Received receive(Upload upload, byte[] first) throws IOException {
            boolean isInterrupted = false;
            try {
                long at = upload.takeOver(this);
                upload.write(this, ByteBuffer.wrap(first));
                isInterrupted = true;
                // An earlier request for this upload may have delivered more bytes after the client asked for
                // the resume offset. Skip the bytes that the node already has.
                stream.skipNBytes(at - offset);
                byte[] buffer = new byte[BUFFER_BYTES];
                long checkSpaceAt = 0;
                for (int got = stream.read(buffer); got >= 0; got = stream.read(buffer)) {
                    isInterrupted = false;
                    if (upload.receivedBytes() >= checkSpaceAt) {
                        checkSpaceAt = upload.receivedBytes() + SPACE_CHECK_BYTES;
                        if (!store.hasRoom(SPARE_BYTES)) {
                            return null;
                        }
                    }
                    upload.write(this, ByteBuffer.wrap(buffer, 0, got));
                    isInterrupted = true;
                }
                // A client that reads from a pipe announces no length. The first request of the same upload may
                // have announced the size, though.
                long announced = Math.max(sizeBytes, upload.sizeBytes);
                isInterrupted = upload.receivedBytes() < announced;
                requireWhole(upload.receivedBytes(), announced);
                return new Received(upload.finish(this), Optional.empty());
            } finally {
                upload.leave(this, isInterrupted && !name.isEmpty());
            }
        }

        private static void requireWhole(long received, long announced) {
            if (announced >= 0 && received != announced) {
                throw new IllegalArgumentException(
                        "received " + received + " bytes, but the request announced " + announced);
            }
        }
    }

    /// A large file that is being received. A new request may resume the upload while the previous request is
    /// still waiting on a dead connection, so only the latest request may write. The state is guarded by `this`.
    private final class Upload {
        private final String name;
        private final long sizeBytes;
        private final Receiver receiver;
        private @Nullable Body writer;
        /// The expiry timer of an interrupted upload, or null if the upload is not interrupted. The future
        /// completes with true when the upload expires.
        private @Nullable CompletableFuture<Boolean> expiry;
        private boolean isClosed;

        private Upload(String name, long sizeBytes, Receiver receiver) {
            this.name = name;
            this.sizeBytes = sizeBytes;
            this.receiver = receiver;
        }

        synchronized long receivedBytes() {
            return receiver.received();
        }

        /// Makes this request the only writer, and returns the number of bytes received so far.
        synchronized long takeOver(Body body) {
            writer = body;
            stopKeeping();
            return receiver.received();
        }

        synchronized void write(Body body, ByteBuffer bytes) throws IOException {
            require(body);
            receiver.write(bytes);
        }

        synchronized Content.File finish(Body body) throws IOException {
            require(body);
            Content.File content = receiver.finish();
            close();
            return content;
        }

        private void require(Body body) throws IOException {
            if (isClosed || !body.equals(writer)) {
                throw new IOException("the upload was cancelled, or another request took over the upload");
            }
        }

        /// Ends a request. This does nothing if another request has taken over the upload.
        synchronized void leave(Body body, boolean isToKeep) {
            if (isClosed || !body.equals(writer)) {
                return;
            }
            // Drop the reference to the request body, so that its connection can be garbage-collected.
            writer = null;
            if (isToKeep && kept.tryAcquire()) {
                expiry = new CompletableFuture<Boolean>().completeOnTimeout(true, KEPT_MINUTES, TimeUnit.MINUTES);
                var _ = expiry.thenAccept(this::expire);
            } else {
                close();
            }
        }

        private synchronized void expire(boolean isOver) {
            if (isOver && writer == null) {
                close();
            }
        }

        private void stopKeeping() {
            if (expiry != null) {
                expiry.complete(false);
                expiry = null;
                kept.release();
            }
        }

        synchronized void close() {
            named.remove(name, this);
            stopKeeping();
            try {
                if (!isClosed) {
                    isClosed = true;
                    receiver.close();
                }
            } catch (IOException leftBehind) {
                log.atDebug()
                        .addKeyValue("cause", leftBehind.toString())
                        .log("a partial upload could not be deleted; it is kept until the node restarts");
            }
        }
    }
}
