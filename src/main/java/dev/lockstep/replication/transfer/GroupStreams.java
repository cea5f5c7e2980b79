package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Fetches groups of small contents from near peers over streams, which cost much less processor time than calls. A
/// stream is kept for the next group. [ContentGroups] serves the other end. Thread-safe; the methods block.
final class GroupStreams implements AutoCloseable {
    /// The first bytes of such a stream. They look like the digest of a content that nobody has, so a peer that runs
    /// 1.2 simply closes the stream.
    static final Digest HEADER = Digest.parse("01" + "00".repeat(32));

    /// A stream is closed after this time without a request, or without progress during a request.
    private static final long SILENCE_NANOS = Duration.ofSeconds(5).toNanos();

    /// After a failure, groups are fetched from the peer with calls for this long.
    private static final long AVOIDED_NANOS = Duration.ofMinutes(1).toNanos();

    private static final int BUSY_STREAMS_MAX = 4;
    private static final int PART_BYTES = 128 << 10;
    private static final Logger log = LoggerFactory.getLogger(GroupStreams.class);

    private final PeerStreamLink link;
    private final Transfer.Threads threads;
    private final Map<NodeId, Long> failedNanos = new ConcurrentHashMap<>();

    private final AtomicLong fallbacks = new AtomicLong();
    private final Semaphore permits = new Semaphore(BUSY_STREAMS_MAX, true);
    private final Set<Connection> open = ConcurrentHashMap.newKeySet();

    /// Guarded by `this`, like `isClosed`.
    private final List<Connection> idle = new ArrayList<>();

    private boolean isClosed;

    GroupStreams(PeerStreamLink link, Transfer.Threads threads) {
        this.link = link;
        this.threads = threads;
    }

    /// @param request an encoded `Wire.Has`
    /// @return the contents that the peer has sent, or empty if the caller has to make a call instead
    Optional<List<Bytes>> fetch(NodeId peer, Bytes request) {
        permits.acquireUninterruptibly();
        try {
            if (isAvoided(peer)) {
                fallbacks.incrementAndGet();
                return Optional.empty();
            }
            Optional<Connection> kept = takeIdle(peer);
            return Optional.of((kept.isPresent() ? kept.get() : new Connection(peer)).fetch(request));
        } catch (IOException broken) {
            failedNanos.put(peer, nowNanos());
            fallbacks.incrementAndGet();
            log.atDebug()
                    .addKeyValue("from", peer)
                    .addKeyValue("cause", broken.toString())
                    .log("cannot stream small files; fetching them with calls instead");
            return Optional.empty();
        } finally {
            permits.release();
        }
    }

    /// Returns how many groups were left to calls because a stream had failed.
    long fallbacks() {
        return fallbacks.get();
    }

    private boolean isAvoided(NodeId peer) {
        Long failed = failedNanos.get(peer);
        return failed != null && nowNanos() - failed < AVOIDED_NANOS;
    }

    /// Returns whether a stream to the peer is open, so that even a single content is fetched more cheaply this way.
    boolean isOpenTo(NodeId peer) {
        return open.stream().anyMatch(one -> one.peer.equals(peer));
    }

    private long nowNanos() {
        return threads.clock().getAsLong();
    }

    /// Prefers the stream that was used last, so that surplus streams expire.
    private synchronized Optional<Connection> takeIdle(NodeId peer) {
        Optional<Connection> found =
                idle.reversed().stream().filter(one -> one.peer.equals(peer)).findFirst();
        found.ifPresent(one -> {
            idle.remove(one);
            one.movedNanos = nowNanos();
        });
        return found;
    }

    private synchronized boolean keep(Connection connection) {
        return !isClosed && threads.senderIdleMax().isPositive() && idle.add(connection);
    }

    /// Closes a stream that has been silent for too long, and returns whether it is still open.
    private synchronized boolean review(Connection connection) {
        if (nowNanos() - connection.movedNanos < SILENCE_NANOS) {
            return true;
        }
        if (idle.remove(connection)) {
            connection.end();
        } else {
            // The thread that is waiting for the answer frees the buffer.
            connection.stream.close();
        }
        return false;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        idle.forEach(Connection::end);
        idle.clear();
    }

    private final class Connection {
        private final NodeId peer;
        private final Stream stream;
        private final Arena memory;
        private final ByteBuffer answer;
        private boolean isBegun;
        private volatile long movedNanos;

        @SuppressWarnings("MustBeClosedChecker") // The arena lives as long as the connection, and end() frees it.
        private Connection(NodeId peer) throws IOException {
            this.peer = peer;
            this.stream = link.open(peer);
            this.memory = Arena.ofShared();
            this.answer = memory.allocate(ContentGroups.ANSWER_BYTES_MAX).asByteBuffer();
            this.movedNanos = nowNanos();
            open.add(this);
            watch();
        }

        private void watch() {
            threads.afterPause().execute(() -> {
                if (open.contains(this) && review(this)) {
                    watch();
                }
            });
        }

        private List<Bytes> fetch(Bytes request) throws IOException {
            boolean isKept = false;
            try {
                send(request);
                receive();
                List<Bytes> contents = split();
                isKept = keep(this);
                return contents;
            } finally {
                if (!isKept) {
                    end();
                }
            }
        }

        private void send(Bytes request) throws IOException {
            Bytes header = isBegun ? Bytes.EMPTY : HEADER.bytes();
            isBegun = true;
            stream.write(ByteBuffer.allocate(header.size() + Integer.BYTES + request.size())
                    .put(header.buffer())
                    .putInt(request.size())
                    .put(request.buffer())
                    .flip());
        }

        private void receive() throws IOException {
            int length = ContentGroups.readLength(stream, answer.capacity());
            for (answer.clear(); answer.position() < length; movedNanos = nowNanos()) {
                stream.read(answer.limit(Math.min(length, answer.position() + PART_BYTES)));
            }
            answer.flip();
        }

        private List<Bytes> split() throws IOException {
            List<Bytes> contents = new ArrayList<>();
            while (answer.remaining() >= Integer.BYTES) {
                byte[] content = new byte[ContentGroups.checked(answer.getInt(), answer.remaining())];
                answer.get(content);
                contents.add(Bytes.wrap(content));
            }
            return contents;
        }

        private void end() {
            open.remove(this);
            stream.close();
            memory.close();
        }
    }
}
