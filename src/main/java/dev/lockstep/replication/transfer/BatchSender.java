package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Sends the contents of many files to a peer in one batch. Thread-safe.
///
/// The sender lists the contents of a batch, and the [BatchReceiver] replies which contents it lacks. The sender
/// then sends those contents back to back, and the receiver replies which contents it has stored durably. All
/// batches for one peer share at most two long-lived streams.
final class BatchSender implements AutoCloseable {
    /// The first byte of a stream that carries batches of files. A stream that is opened to fetch a single file
    /// starts with the digest of that file instead.
    static final byte MARK = 2;
    /// The length of the header that starts with `MARK`. The header is as long as a digest, because the receiver
    /// begins every stream by reading that many bytes.
    static final int MARK_BYTES = 33;

    static final int CONTENTS_MAX = 128;
    /// `NO` and `YES` are the bytes with which the receiver answers for each file of a batch.
    static final byte NO = 0;
    static final byte YES = 1;
    /// A keep-alive byte. The receiver can send it any number of times before its answers.
    static final byte WORKING = 2;

    static final int BUFFER_BYTES = 256 << 10;
    /// No more files are added to a batch once it contains at least this many bytes.
    private static final long BYTES_MIN = 16L << 20;
    /// The maximum number of streams to one peer. While one batch waits for the peer's disk, a second batch can
    /// be sent.
    private static final int STREAMS_MAX = 2;
    private static final int WAITING_MAX = 4096;

    static final Duration SILENCE_MAX = Duration.ofSeconds(3);
    /// How long the sender uses no batches for a peer that has failed to respond.
    private static final long AVOIDED_NANOS = Duration.ofSeconds(10).toNanos();
    private static final Duration CLOSING_MAX = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(BatchSender.class);

    private final AtomicLong fallbacks = new AtomicLong();
    private final PeerStreamLink link;
    private final ContentStore store;
    private final long silenceNanos;
    private final Transfer.Threads threads;
    private final Map<NodeId, Peer> peers = new ConcurrentHashMap<>();
    private final Set<Sender> running = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    /// @param link opens a stream to a peer
    /// @param silenceMax the time after which a peer that neither reads nor answers counts as unresponsive
    BatchSender(PeerStreamLink link, ContentStore store, Duration silenceMax, Transfer.Threads threads) {
        this.threads = threads;
        this.silenceNanos = silenceMax.toNanos();
        this.link = link;
        this.store = store;
    }

    enum Arrival {
        DURABLE,
        /// The peer did not store the content from the batch. An individual request can still transfer the
        /// content, or report why the peer refuses it.
        REFUSED,
        /// The peer did not respond, so it is unknown whether the content arrived.
        SILENT
    }

    private record Shipment(Content.File content, Optional<RelativePath> path, CompletableFuture<Arrival> arrival) {}

    /// Queues the content of a file for the next batch to the peer.
    ///
    /// @param path the path of the file in the folder, if known
    CompletableFuture<Arrival> send(NodeId peer, Content.File content, Optional<RelativePath> path) {
        if (store.inFolder().isGrown(content.digest())) {
            // Do not batch a file that has only grown. An individual request is cheaper, because it transfers
            // only the appended bytes.
            return CompletableFuture.completedFuture(Arrival.REFUSED);
        }
        Shipment item = new Shipment(content, path, new CompletableFuture<>());
        Optional<Arrival> refusal = peers.computeIfAbsent(peer, Peer::new).add(item);
        refusal.ifPresent(item.arrival()::complete);
        return item.arrival();
    }

    /// The queue of files to send to one peer. The fields are guarded by the lock of this object.
    private final class Peer {
        private final NodeId id;
        private final Deque<Shipment> waiting = new ArrayDeque<>();
        private int senders;
        private int unused;
        private Arrival refusal = Arrival.REFUSED;
        private long refusedUntilNanos = threads.clock().getAsLong();

        private Peer(NodeId id) {
            this.id = id;
        }

        /// Queues a file content for the next batch, and returns empty. If the content cannot be sent in a
        /// batch now, returns the reason instead.
        private synchronized Optional<Arrival> add(Shipment item) {
            if (isClosed || refusedUntilNanos - threads.clock().getAsLong() > 0) {
                return Optional.of(refusal);
            }
            if (waiting.size() >= WAITING_MAX) {
                return Optional.of(Arrival.REFUSED);
            }
            waiting.addLast(item);
            if (unused > 0) {
                notify();
            } else if (senders < STREAMS_MAX) {
                senders++;
                Sender sender = new Sender(this);
                running.add(sender);
                threads.senders().execute(sender::run);
            }
            return Optional.empty();
        }

        /// Waits until files are queued, and returns the next batch. An empty list means that the sender
        /// thread should exit.
        private synchronized List<Shipment> next() throws InterruptedException {
            long untilNanos =
                    threads.clock().getAsLong() + threads.senderIdleMax().toNanos();
            unused++;
            while (waiting.isEmpty()
                    && !isClosed
                    && untilNanos - threads.clock().getAsLong() > 0) {
                TimeUnit.NANOSECONDS.timedWait(
                        this, untilNanos - threads.clock().getAsLong());
            }
            unused--;
            List<Shipment> batch = new ArrayList<>();
            long bytes = 0;
            while (!waiting.isEmpty() && batch.size() < CONTENTS_MAX && bytes < BYTES_MIN) {
                Shipment item = waiting.removeFirst();
                bytes += item.content().sizeBytes();
                batch.add(item);
            }
            senders -= batch.isEmpty() ? 1 : 0;
            return batch;
        }

        private void avoid(Arrival why) {
            List<Shipment> refused;
            synchronized (this) {
                refusal = why;
                refusedUntilNanos = threads.clock().getAsLong() + AVOIDED_NANOS;
                refused = List.copyOf(waiting);
                waiting.clear();
            }
            refused.forEach(item -> item.arrival().complete(why));
        }
    }

    /// Returns the number of failed batches, whose files had to be transferred by individual requests instead.
    long fallbacks() {
        return fallbacks.get();
    }

    /// A thread that sends batches one after another over one stream.
    private final class Sender {
        private final Peer peer;
        private final CountDownLatch ended = new CountDownLatch(1);
        private volatile @Nullable Stream stream;
        private volatile int batchesEnded;
        private volatile long movedNanos;

        private Sender(Peer peer) {
            this.peer = peer;
        }

        private void run() {
            try (Arena memory = Arena.ofConfined()) {
                ByteBuffer buffer = memory.allocate(BUFFER_BYTES).asByteBuffer();
                for (List<Shipment> next = peer.next(); !next.isEmpty(); next = peer.next()) {
                    send(next, buffer);
                }
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
            } finally {
                closeStream();
                running.remove(this);
                ended.countDown();
            }
        }

        private void send(List<Shipment> next, ByteBuffer buffer) {
            int number = batchesEnded;
            movedNanos = threads.clock().getAsLong();
            watch(number, next, silenceNanos);
            try (var _ = store.stay()) {
                Stream open = stream;
                ship(open == null ? open() : open, next, buffer);
            } catch (IOException broken) {
                fallbacks.incrementAndGet();
                log.atDebug()
                        .addKeyValue("peer", peer.id)
                        .addKeyValue("cause", broken.toString())
                        .log("could not send a batch of files");
                closeStream();
            } finally {
                batchesEnded = number + 1;
                next.forEach(item -> item.arrival().complete(Arrival.REFUSED));
            }
        }

        private Stream open() throws IOException {
            try {
                Stream opened = link.open(peer.id);
                stream = opened;
                byte[] mark = new byte[MARK_BYTES];
                mark[0] = MARK;
                opened.write(ByteBuffer.wrap(mark));
                return opened;
            } catch (IOException refused) {
                peer.avoid(Arrival.REFUSED);
                throw refused;
            }
        }

        private void watch(int number, List<Shipment> watched, long nanos) {
            CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS).execute(() -> {
                long left = movedNanos + silenceNanos - threads.clock().getAsLong();
                if (batchesEnded == number && left > 0) {
                    watch(number, watched, left);
                } else if (batchesEnded == number) {
                    peer.avoid(Arrival.SILENT);
                    watched.forEach(item -> item.arrival().complete(Arrival.SILENT));
                    closeStream();
                }
            });
        }

        private void closeStream() {
            Stream open = stream;
            stream = null;
            if (open != null) {
                open.close();
            }
        }

        private void ship(Stream to, List<Shipment> items, ByteBuffer buffer) throws IOException {
            Wire.ContentBatch.Builder list = Wire.ContentBatch.newBuilder();
            for (Shipment item : items) {
                Wire.Stage.Builder stage = Transfer.stage(item.content(), item.path());
                store.inFolder()
                        .proposedAttributes(item.content().digest())
                        .ifPresent(own -> stage.setAttributes(
                                Wire.Attributes.newBuilder().setMode(own.mode()).setMtimeNanos(own.mtimeNanos())));
                list.addContents(stage);
            }
            Bytes encoded = Messages.encode(list.build());
            buffer.clear();
            put(to, ByteBuffer.allocate(Integer.BYTES).putInt(encoded.size()).flip(), buffer);
            put(to, encoded.buffer(), buffer);
            flush(to, buffer);
            byte[] isLacking = answers(to, items.size());
            for (int i = 0; i < isLacking.length; i++) {
                if (isLacking[i] == YES) {
                    put(to, items.get(i).content(), buffer);
                }
            }
            flush(to, buffer);
            byte[] isDurable = answers(to, items.size());
            for (int i = 0; i < isDurable.length; i++) {
                items.get(i).arrival().complete(isDurable[i] == YES ? Arrival.DURABLE : Arrival.REFUSED);
            }
        }

        private byte[] answers(Stream from, int count) throws IOException {
            ByteBuffer first = ByteBuffer.allocate(1);
            do {
                from.read(first.clear());
                movedNanos = threads.clock().getAsLong();
            } while (first.get(0) == WORKING);
            ByteBuffer answers = ByteBuffer.allocate(count).put(first.flip());
            from.read(answers);
            return answers.array();
        }

        private void put(Stream to, ByteBuffer bytes, ByteBuffer buffer) throws IOException {
            while (bytes.hasRemaining()) {
                int length = Math.min(bytes.remaining(), freeBytes(to, buffer));
                buffer.put(bytes.slice(bytes.position(), length));
                bytes.position(bytes.position() + length);
            }
        }

        /// Writes a file content to the stream. If the file can no longer be read, writes the same number of
        /// arbitrary bytes instead. The receiver rejects those bytes, because their digest does not match.
        private void put(Stream to, Content.File content, ByteBuffer buffer) throws IOException {
            try (OpenContent open = Io.orNull(() -> store.open(content.digest(), ContentCheck.BY_CALLER))) {
                boolean isReadable = open != null && open.sizeBytes() == content.sizeBytes();
                for (long at = 0; at < content.sizeBytes(); ) {
                    int length = (int) Math.min(freeBytes(to, buffer), content.sizeBytes() - at);
                    isReadable =
                            isReadable && open != null && tryRead(open, buffer.slice(buffer.position(), length), at);
                    buffer.position(buffer.position() + length);
                    at += length;
                }
            }
        }

        private boolean tryRead(OpenContent open, ByteBuffer target, long offset) {
            return Io.succeeds(() -> open.read(target, offset));
        }

        private int freeBytes(Stream to, ByteBuffer buffer) throws IOException {
            if (!buffer.hasRemaining()) {
                flush(to, buffer);
            }
            return buffer.remaining();
        }

        private void flush(Stream to, ByteBuffer buffer) throws IOException {
            if (buffer.flip().hasRemaining()) {
                to.write(buffer);
                movedNanos = threads.clock().getAsLong();
            }
            buffer.clear();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        for (Peer peer : peers.values()) {
            synchronized (peer) {
                peer.notifyAll();
            }
        }
        running.forEach(Sender::closeStream);
        try {
            for (Sender sender : running) {
                // Wait for the thread, because it may still be reading files, and the folder is about to be
                // closed.
                boolean _ = sender.ended.await(CLOSING_MAX.toNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
