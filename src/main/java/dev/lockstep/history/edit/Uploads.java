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

/// Receives the bodies of uploads. The beginning of a large one that broke off is kept for a while if its client has
/// given it a name, so that the client can send the rest. Thread-safe.
public final class Uploads {
    private static final int BUFFER_BYTES = 64 << 10;
    /// Left free on the disk for the log and the catalog.
    private static final long SPARE_BYTES = 256L << 20;
    private static final long CHECK_ROOM_EVERY_BYTES = 64L << 20;
    /// Further uploads that break off cannot be continued.
    private static final int KEPT_MAX = 64;
    private static final long KEPT_MINUTES = 10;
    private static final Logger log = LoggerFactory.getLogger(Uploads.class);

    private final ContentStore store;
    private final Map<String, Upload> named = new ConcurrentHashMap<>();
    private final Semaphore kept = new Semaphore(KEPT_MAX);

    public Uploads(ContentStore store) {
        this.store = store;
    }

    /// @param inline its bytes if they are sent in the log; otherwise they are staged on this node
    record Received(Content.File file, Optional<Bytes> inline) {}

    /// The number of bytes that this node has of an upload; 0 if it has none.
    public long receivedBytes(String name) {
        Upload upload = named.get(name);
        return upload == null ? 0 : upload.receivedBytes();
    }

    /// Discards the beginning of an upload, if there is one.
    public void cancel(String name) {
        Upload upload = named.get(name);
        if (upload != null) {
            upload.close();
        }
    }

    /// @param name   chosen by the client; empty if it will not continue
    /// @param offset of the first byte of the stream in the file
    /// @param length of the stream; -1 if unknown
    /// @throws IllegalArgumentException if this node lacks the bytes before the offset
    public Body body(InputStream stream, String name, long offset, long length) {
        long received = receivedBytes(name);
        if (offset > received) {
            throw new IllegalArgumentException("this node has " + received + " bytes of the upload: continue there");
        }
        return new Body(stream, name, offset, length < 0 ? -1 : offset + length);
    }

    /// The body of one request.
    public final class Body {
        private final InputStream stream;
        private final String name;
        private final long offset;
        /// Of the whole file; -1 if unknown.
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

        /// @return null if the disk has no room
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
                throw new IllegalArgumentException("this node has no beginning of a file of this size: begin anew");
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
            boolean isBrokenOff = false;
            try {
                long at = upload.takeOver(this);
                upload.write(this, ByteBuffer.wrap(first));
                isBrokenOff = true;
                // An earlier request may have delivered more since the client asked.
                stream.skipNBytes(at - offset);
                byte[] buffer = new byte[BUFFER_BYTES];
                long checkRoomAt = 0;
                for (int got = stream.read(buffer); got >= 0; got = stream.read(buffer)) {
                    isBrokenOff = false;
                    if (upload.receivedBytes() >= checkRoomAt) {
                        checkRoomAt = upload.receivedBytes() + CHECK_ROOM_EVERY_BYTES;
                        if (!store.hasRoom(SPARE_BYTES)) {
                            return null;
                        }
                    }
                    upload.write(this, ByteBuffer.wrap(buffer, 0, got));
                    isBrokenOff = true;
                }
                // A body from a pipe has no length, but the request that began the upload may have had one.
                long announced = Math.max(sizeBytes, upload.sizeBytes);
                isBrokenOff = upload.receivedBytes() < announced;
                requireWhole(upload.receivedBytes(), announced);
                return new Received(upload.finish(this), Optional.empty());
            } finally {
                upload.leave(this, isBrokenOff && !name.isEmpty());
            }
        }

        private static void requireWhole(long received, long announced) {
            if (announced >= 0 && received != announced) {
                throw new IllegalArgumentException(
                        "the file has " + received + " bytes, not " + announced + " as announced");
            }
        }
    }

    /// A large file that is being received. A new request may continue it while the old one still waits on a dead
    /// connection, so only the latest one may write. Guarded by itself.
    private final class Upload {
        private final String name;
        private final long sizeBytes;
        private final Receiver receiver;
        private @Nullable Body writer;
        /// While the upload is kept: completes with true when its time is over.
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

        /// @return the number of bytes so far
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
                throw new IOException("the upload was cancelled, or continued by another request");
            }
        }

        /// Ends a request. Does nothing if another one has taken over.
        synchronized void leave(Body body, boolean isToKeep) {
            if (isClosed || !body.equals(writer)) {
                return;
            }
            // The body would keep its connection in memory.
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
                log.atDebug().addKeyValue("cause", leftBehind.toString()).log("upload stays until the next start");
            }
        }
    }
}
