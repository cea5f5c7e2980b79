package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Receives the batches of files that [BatchSender] sends, and syncs all files of a batch to disk together.
/// Thread-safe.
///
/// The receiver refuses a file in three cases: another transfer is already receiving the same content, the
/// content is already in the folder, or the folder has an older revision that may contain most of the bytes. If
/// the sender still needs this node for its write quorum, the sender falls back to an individual request. That
/// request joins the other transfer, or reuses the bytes in the folder.
final class BatchReceiver {
    private static final int LIST_BYTES_MAX = 1 << 20;
    /// The maximum number of batches that are received at the same time, which limits the number of open files.
    private static final int BATCHES_MAX = 8;
    private static final long PERMIT_WAIT_MILLIS = 1_000;
    private static final long KEEP_ALIVE_NANOS = Duration.ofMillis(500).toNanos();
    private static final Logger log = LoggerFactory.getLogger(BatchReceiver.class);

    private final ContentStore store;
    private final Map<Digest, CompletableFuture<Void>> underWay;
    private final Semaphore permits = new Semaphore(BATCHES_MAX);

    /// @param underWay the file contents that this node is currently receiving, by digest. Whoever adds a digest
    ///     to this map is responsible for receiving that content.
    BatchReceiver(ContentStore store, Map<Digest, CompletableFuture<Void>> underWay) {
        this.store = store;
        this.underWay = underWay;
    }

    /// Receives batches until the peer closes the stream.
    ///
    /// @throws IOException when the peer closes the stream or sends invalid data
    void serve(Stream stream) throws IOException {
        try (Arena memory = Arena.ofConfined()) {
            ByteBuffer buffer = memory.allocate(BatchSender.BUFFER_BYTES).asByteBuffer();
            ByteBuffer size = ByteBuffer.allocate(Integer.BYTES);
            while (true) {
                stream.read(size.clear());
                int listBytes = size.flip().getInt();
                if (listBytes <= 0 || listBytes > LIST_BYTES_MAX) {
                    throw new IOException("the list of files in a received batch has an invalid size");
                }
                ByteBuffer list = ByteBuffer.allocate(listBytes);
                stream.read(list);
                List<Incoming> batch = batch(Bytes.wrap(list.array()));
                if (!acquirePermit()) {
                    throw new IOException("too many batches are being received at the same time");
                }
                try (var _ = store.stay()) {
                    receive(stream, batch, buffer);
                } finally {
                    permits.release();
                }
            }
        }
    }

    private boolean acquirePermit() throws IOException {
        try {
            return permits.tryAcquire(PERMIT_WAIT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new IOException("the node is stopping", stopping);
        }
    }

    private List<Incoming> batch(Bytes list) throws IOException {
        List<Incoming> batch = new ArrayList<>();
        try {
            for (Wire.Stage one :
                    Messages.decode(Wire.ContentBatch.parser(), list).getContentsList()) {
                batch.add(new Incoming(Transfer.content(one), Transfer.path(one), attributes(one)));
            }
        } catch (IllegalArgumentException malformed) {
            throw new IOException("the list of files in a received batch is malformed", malformed);
        }
        if (batch.size() > BatchSender.CONTENTS_MAX
                || batch.stream().anyMatch(one -> one.content.sizeBytes() > Transfer.LARGE_BYTES)) {
            throw new IOException("a received batch contains too many files, or a file that is too large");
        }
        return batch;
    }

    /// Returns the attributes of the file, or empty if the sender does not know them.
    private static Optional<Attributes> attributes(Wire.Stage stage) {
        return stage.hasAttributes()
                ? Optional.of(new Attributes(
                        stage.getAttributes().getMode(), stage.getAttributes().getMtimeNanos()))
                : Optional.empty();
    }

    private void receive(Stream stream, List<Incoming> batch, ByteBuffer buffer) throws IOException {
        try {
            Inflow inflow = new Inflow(stream, buffer);
            for (Incoming one : batch) {
                one.begin();
                inflow.keepAlive();
            }
            answer(stream, batch, one -> one.isLacking);
            inflow.begin(batch.stream()
                    .filter(one -> one.isLacking)
                    .mapToLong(one -> one.content.sizeBytes())
                    .sum());
            for (Incoming one : batch) {
                if (one.isLacking) {
                    one.receive(inflow);
                }
            }
            finish(batch);
        } finally {
            batch.forEach(Incoming::close);
        }
        answer(stream, batch, one -> one.isDurable);
        log.atDebug()
                .addKeyValue(
                        "durable",
                        () -> batch.stream().filter(one -> one.isDurable).count())
                .log("batch received");
    }

    private static void answer(Stream stream, List<Incoming> batch, Predicate<Incoming> isSo) throws IOException {
        ByteBuffer answers = ByteBuffer.allocate(batch.size());
        batch.forEach(one -> answers.put(isSo.test(one) ? BatchSender.YES : BatchSender.NO));
        stream.write(answers.flip());
    }

    private static void finish(List<Incoming> batch) {
        List<Incoming> whole = batch.stream().filter(one -> one.isWhole).toList();
        try {
            Receiver.finishTogether(whole.stream().map(Incoming::receiver).toList());
            whole.forEach(one -> one.isDurable = true);
        } catch (IOException failed) {
            logRefusal(failed);
        }
    }

    private static void logRefusal(IOException cause) {
        log.atDebug().addKeyValue("cause", cause.toString()).log("could not store a file that arrived in a batch");
    }

    /// A buffered reader for the bytes of a batch. One read from the stream can return the bytes of several files.
    private static final class Inflow {
        private final Stream stream;
        private final ByteBuffer buffer;
        private long leftBytes;
        private long keptAliveNanos = System.nanoTime();

        private Inflow(Stream stream, ByteBuffer buffer) {
            this.stream = stream;
            this.buffer = buffer.clear().limit(0);
        }

        private void begin(long bytes) {
            leftBytes = bytes;
        }

        /// Sends a keep-alive byte from time to time, so that the sender knows that this node is still working.
        private void keepAlive() throws IOException {
            if (System.nanoTime() - keptAliveNanos > KEEP_ALIVE_NANOS) {
                stream.write(ByteBuffer.wrap(new byte[] {BatchSender.WORKING}));
                keptAliveNanos = System.nanoTime();
            }
        }

        /// Returns the next bytes of the batch, at least one. The returned buffer is valid until the next call.
        private ByteBuffer next(long bytesMax) throws IOException {
            if (!buffer.hasRemaining()) {
                stream.read(buffer.clear().limit((int) Math.min(buffer.capacity(), leftBytes)));
                leftBytes -= buffer.flip().remaining();
                keepAlive();
            }
            int length = (int) Math.min(buffer.remaining(), bytesMax);
            ByteBuffer range = buffer.slice(buffer.position(), length);
            buffer.position(buffer.position() + length);
            return range;
        }
    }

    /// One file content that is being received as part of a batch.
    private final class Incoming {
        private final Content.File content;
        private final Optional<RelativePath> path;
        private final Optional<Attributes> attributes;
        private final CompletableFuture<Void> done = new CompletableFuture<>();
        private @Nullable Receiver receiver;
        /// Whether this node asks the sender for the bytes of the content.
        private boolean isLacking;
        private boolean isWhole;
        private boolean isDurable;

        private Incoming(Content.File content, Optional<RelativePath> path, Optional<Attributes> attributes) {
            this.attributes = attributes;
            this.content = content;
            this.path = path;
        }

        private void begin() {
            if (underWay.putIfAbsent(content.digest(), done) != null) {
                return;
            }
            try {
                isDurable = store.staged().syncIfPresent(content.digest());
                if (!isDurable && path.isPresent() && store.inFolder().isAt(path.get(), content.digest())) {
                    return;
                }
                receiver = isDurable ? null : store.receiveOwn(content);
                if (receiver != null) {
                    verify();
                } else if (!isDurable && !isRevisionHere()) {
                    receiver = store.receive(content);
                    isLacking = true;
                }
            } catch (IOException refused) {
                logRefusal(refused);
            }
        }

        private boolean isRevisionHere() throws IOException {
            if (path.isEmpty() || content.sizeBytes() < Transfer.REUSED_BYTES_MIN) {
                return false;
            }
            try (OpenContent before = store.inFolder().openAt(path.get())) {
                return before != null;
            }
        }

        /// Reads all bytes of the content from the stream, even if this node cannot store them.
        private void receive(Inflow inflow) throws IOException {
            boolean isStored = true;
            for (long left = content.sizeBytes(); left > 0; ) {
                ByteBuffer range = inflow.next(left);
                left -= range.remaining();
                isStored = isStored && tryStoring(() -> receiver().write(range));
            }
            if (isStored) {
                boolean _ = tryStoring(this::verify);
            }
        }

        private boolean tryStoring(Io.Action storing) {
            try {
                storing.run();
                return true;
            } catch (IOException refused) {
                logRefusal(refused);
                return false;
            }
        }

        private void verify() throws IOException {
            receiver().verify();
            if (attributes.isPresent()) {
                receiver().prepare(attributes.get());
            }
            receiver().beginToSync();
            isWhole = true;
        }

        private Receiver receiver() {
            return Objects.requireNonNull(receiver);
        }

        private void close() {
            try {
                if (receiver != null) {
                    receiver.close();
                }
            } catch (IOException leftBehind) {
                logRefusal(leftBehind);
            }
            if (underWay.remove(content.digest(), done)) {
                boolean _ = isDurable
                        ? done.complete(null)
                        : done.completeExceptionally(new IOException("the batch transfer of this file failed"));
            }
        }
    }
}
