package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Transfers the contents of large files over dedicated connections (streams). Thread-safe.
///
/// The receiver sends the digest of the content, and then an offset and a length for each range. The sender
/// replies with the bytes, or closes the connection if it cannot read them. In that case the receiver fetches the
/// remaining ranges with individual requests, which can report the reason for the failure.
final class ContentStreams {
    private static final int DIGEST_BYTES = 33;
    private static final int REQUEST_BYTES = Long.BYTES + Integer.BYTES;
    /// If a stream to a peer cannot be opened, individual requests are used for that peer for this long.
    private static final long AVOIDED_NANOS = Duration.ofMinutes(1).toNanos();
    private static final Logger log = LoggerFactory.getLogger(ContentStreams.class);

    private final PeerStreamLink link;
    private final ContentStore store;
    private final BatchReceiver batches;
    private final SendPermits permits;
    private final Map<NodeId, Long> avoidedSinceNanos = new ConcurrentHashMap<>();
    private final AtomicLong fallbacks = new AtomicLong();

    ContentStreams(PeerStreamLink link, ContentStore store, BatchReceiver batches, SendPermits permits) {
        this.link = link;
        this.store = store;
        this.batches = batches;
        this.permits = permits;
    }

    /// Opens a stream for fetching byte ranges of a file from a peer.
    ///
    /// @param calls fetches the same ranges with individual requests; used if the stream cannot be opened or
    ///     breaks
    RangeSource open(NodeId peer, Digest content, RangeSource calls) {
        Long avoidedSince = avoidedSinceNanos.get(peer);
        if (avoidedSince != null && System.nanoTime() - avoidedSince < AVOIDED_NANOS) {
            fallbacks.incrementAndGet();
            return calls;
        }
        try {
            Stream stream = link.open(peer);
            avoidedSinceNanos.remove(peer);
            return new Streaming(stream, content, calls);
        } catch (IOException unreachable) {
            avoidedSinceNanos.put(peer, System.nanoTime());
            noteFallback(peer, unreachable);
            return calls;
        }
    }

    /// Returns how often individual requests were used because a stream could not be opened or broke.
    long fallbacks() {
        return fallbacks.get();
    }

    private void noteFallback(Object from, IOException cause) {
        fallbacks.incrementAndGet();
        log.atDebug()
                .addKeyValue("from", from)
                .addKeyValue("cause", cause.toString())
                .log("cannot stream a large file; fetching it with individual requests instead");
    }

    /// Sends the ranges or the groups that a peer requests, or receives batches.
    ///
    /// @throws IOException when the peer closes the stream, or the content cannot be read on this node
    void serve(Stream stream) throws IOException {
        ByteBuffer digest = ByteBuffer.allocate(DIGEST_BYTES);
        stream.read(digest);
        if (digest.get(0) == BatchSender.MARK) {
            batches.serve(stream);
            return;
        }
        Digest wanted = new Digest(Bytes.wrap(digest.array()));
        if (wanted.equals(GroupStreams.HEADER)) {
            new ContentGroups(store).serve(stream);
            return;
        }
        permits.begin(wanted);
        try (OpenContent content = ContentCalls.openRequested(store, wanted);
                Arena memory = Arena.ofConfined()) {
            ByteBuffer range = memory.allocate(Transfer.RANGE_BYTES).asByteBuffer();
            ByteBuffer request = ByteBuffer.allocate(REQUEST_BYTES);
            while (true) {
                stream.read(request.clear());
                long offset = request.flip().getLong();
                int length = request.getInt();
                if (offset < 0 || length <= 0 || length > range.capacity() || offset > content.sizeBytes() - length) {
                    throw new IOException("a range request has an invalid offset or length");
                }
                content.read(range.clear().limit(length), offset);
                stream.write(range.flip());
            }
        } finally {
            permits.end(wanted);
        }
    }

    private final class Streaming implements RangeSource {
        private final Stream stream;
        private final Digest content;
        private final RangeSource calls;
        private final Arena memory = Arena.ofConfined();
        private final ByteBuffer range = memory.allocate(Transfer.RANGE_BYTES).asByteBuffer();
        private boolean isBegun;
        private boolean isBroken;
        private long tookNanos;

        private Streaming(Stream stream, Digest content, RangeSource calls) {
            this.stream = stream;
            this.content = content;
            this.calls = calls;
        }

        @Override
        public Answer ask(long offset, int length) {
            if (isBroken) {
                return calls.ask(offset, length);
            }
            ByteBuffer request = ByteBuffer.allocate(DIGEST_BYTES + REQUEST_BYTES);
            if (!isBegun) {
                request.put(content.bytes().buffer());
                isBegun = true;
            }
            try {
                stream.write(request.putLong(offset).putInt(length).flip());
            } catch (IOException failed) {
                fallBack(failed);
            }
            return new Answer() {
                @Override
                public ByteBuffer take() throws IOException {
                    long beganNanos = System.nanoTime();
                    ByteBuffer bytes = Streaming.this.take(offset, length);
                    tookNanos = System.nanoTime() - beganNanos;
                    return bytes;
                }

                // A read from a stream cannot be given a time limit. This method therefore does not wait, and
                // instead assumes that the next read takes as long as the previous read.
                @Override
                public boolean arrivesWithin(Duration time) {
                    long lastNanos = tookNanos;
                    tookNanos = 0;
                    return lastNanos < time.toNanos();
                }
            };
        }

        private ByteBuffer take(long offset, int length) throws IOException {
            if (!isBroken) {
                try {
                    stream.read(range.clear().limit(length));
                    return range.flip();
                } catch (IOException failed) {
                    fallBack(failed);
                }
            }
            return calls.ask(offset, length).take();
        }

        private void fallBack(IOException cause) {
            isBroken = true;
            stream.close();
            noteFallback(content, cause);
        }

        @Override
        public void close() {
            stream.close();
            memory.close();
            calls.close();
        }
    }
}
