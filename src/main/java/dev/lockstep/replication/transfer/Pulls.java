package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/// Fetches the bytes of a file from one peer. Thread-safe; the methods block.
///
/// Over a low-latency link, the bytes are fetched in large ranges, and a large file uses a dedicated stream. Over
/// a high-latency link, the size and the pace of the requests follow the congestion window of the link.
final class Pulls {
    /// If a source does not answer within this time, other sources are considered.
    private static final Duration PATIENCE = Duration.ofSeconds(1);
    /// The maximum pause in seconds between two searches for a better source. The pause doubles after each search.
    private static final int SEARCH_EVERY_MAX = 64;

    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);
    private static final int WINDOW_RANGES = 4;
    /// The maximum number of byte ranges from low-latency peers that are in memory at the same time. Large files
    /// have a separate limit, so that small files do not wait for them.
    private static final int RANGES_MAX = 16;

    private static final int LARGE_RANGES_MAX = 2 * WINDOW_RANGES;

    /// A smaller group of contents does not pay for opening a stream.
    private static final int STREAMED_GROUP_BYTES_MIN = 64 << 10;

    private final PeerLink link;
    private final NetworkLinks lines;
    private final ContentStreams streams;
    private final GroupStreams groups;
    private final LongSupplier clock;
    private final Semaphore ranges = new Semaphore(RANGES_MAX, true);
    private final Semaphore largeRanges = new Semaphore(LARGE_RANGES_MAX, true);
    private final Map<NodeId, FetchQueue> queues = new ConcurrentHashMap<>();
    private final AtomicLong receivedBytes = new AtomicLong();

    Pulls(PeerLink link, NetworkLinks lines, ContentStreams streams, GroupStreams groups, LongSupplier clock) {
        this.link = link;
        this.lines = lines;
        this.streams = streams;
        this.groups = groups;
        this.clock = clock;
    }

    /// Splits a download into chunks. A chunk is fetched unless its bytes are available locally.
    @FunctionalInterface
    interface Chunks {
        DeltaFetch.Found next(long from);

        default void write(ByteBuffer chunk, Receiver receiver) throws IOException {
            receiver.write(chunk);
        }
    }

    /// Decides whether a download continues with its current source.
    @FunctionalInterface
    interface Hedge {
        Hedge NONE = _ -> {};

        /// @param isLate whether the current source has not answered for a second
        /// @throws IOException to abort the download from the current source
        void review(boolean isLate) throws IOException;
    }

    /// The bytes of a file on a peer, from the offset `from` (inclusive) to `to` (exclusive).
    record Range(NodeId source, Content.File content, long from, long to) {}

    /// A permit to transfer one file. Permits limit the number of concurrent transfers.
    interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    /// Waits for a permit to copy a file locally or to fetch it from a low-latency peer.
    Permit permit(Content.File content) {
        return permit(
                content.sizeBytes() > Transfer.LARGE_BYTES ? largeRanges : ranges,
                Math.clamp(Math.ceilDiv(content.sizeBytes(), Transfer.RANGE_BYTES), 1, WINDOW_RANGES));
    }

    /// Waits for a permit to fetch a file from a peer. Each high-latency peer has its own permits, so that a slow
    /// link does not delay transfers over other links.
    Permit permit(Content.File content, NodeId source) {
        return lines.to(source).isFar() ? permit(queue(source).places(), 1) : permit(content);
    }

    private static Permit permit(Semaphore places, int count) {
        places.acquireUninterruptibly(count);
        return () -> places.release(count);
    }

    private FetchQueue queue(NodeId source) {
        return queues.computeIfAbsent(
                source, _ -> new FetchQueue(lines.to(source).contents(), lines.receiving()));
    }

    /// Returns the total number of bytes that this node has fetched since it started.
    long receivedBytes() {
        return receivedBytes.get();
    }

    private record Asked(RangeSource.Answer answer, int bytes) {}

    void pull(Range range, Chunks chunks, OpenContent.Sink sink, Hedge hedge) throws IOException {
        NetworkLink line = lines.to(range.source());
        boolean isFar = line.isFar();
        Deque<Asked> ahead = new ArrayDeque<>();
        Reviews reviews = new Reviews(hedge);
        long asked = range.from();
        long chunkEnd = asked;
        long received = asked;
        try (RangeSource carrier = isFar ? new Paced(range) : nearCarrier(range)) {
            while (received < range.to()) {
                while (asked < range.to()
                        && (isFar ? asked - received < line.contents().bytes() : ahead.size() < WINDOW_RANGES)) {
                    Bytes own = null;
                    if (asked == chunkEnd) {
                        DeltaFetch.Found chunk = chunks.next(asked);
                        chunkEnd += chunk.length();
                        own = chunk.own();
                    }
                    int length = (int) Math.min(
                            chunkEnd - asked,
                            isFar && own == null ? line.contents().partBytes() : Integer.MAX_VALUE);
                    ahead.addLast(new Asked(own != null ? own::buffer : carrier.ask(asked, length), length));
                    asked += length;
                }
                received += write(ahead.removeFirst(), reviews, sink);
            }
        }
    }

    private int write(Asked asked, Reviews reviews, OpenContent.Sink sink) throws IOException {
        reviews.review(false);
        while (!asked.answer().arrivesWithin(PATIENCE)) {
            reviews.review(true);
        }
        ByteBuffer bytes = asked.answer().take();
        if (bytes.remaining() != asked.bytes()) {
            throw new IOException("the peer sent a range with a different length than requested");
        }
        receivedBytes.addAndGet(asked.bytes());
        sink.write(bytes);
        letOthersRun();
        return asked.bytes();
    }

    /// Checks repeatedly, with an exponential backoff, whether a download should switch to another peer. The
    /// download's [Hedge] makes the decision.
    private final class Reviews {
        private final Hedge hedge;
        private long lastNanos = clock.getAsLong();
        private long seconds = 1;
        private boolean wasLate;

        private Reviews(Hedge hedge) {
            this.hedge = hedge;
        }

        private void review(boolean isLate) throws IOException {
            seconds = isLate && !wasLate ? 0 : seconds;
            wasLate = isLate;
            if (clock.getAsLong() - lastNanos >= TimeUnit.SECONDS.toNanos(seconds)) {
                hedge.review(isLate);
                lastNanos = clock.getAsLong();
                seconds = Math.clamp(2 * seconds, 1, SEARCH_EVERY_MAX);
            }
        }
    }

    /// Yields the carrier thread. A fast transfer may never block, and would otherwise keep other virtual threads
    /// from running.
    @SuppressWarnings("ThreadPriorityCheck")
    private static void letOthersRun() {
        Thread.yield();
    }

    private RangeSource nearCarrier(Range range) {
        RangeSource byCalls = (offset, length) -> new Called(fetch(range, offset, length), () -> {});
        if (range.to() - range.from() > Transfer.LARGE_BYTES) {
            return streams.open(range.source(), range.content().digest(), byCalls);
        }
        return (offset, length) -> length == range.content().sizeBytes() && groups.isOpenTo(range.source())
                ? () -> takeAsGroup(range, byCalls)
                : byCalls.ask(offset, length);
    }

    /// Fetches a whole content as a group of one. If that fails, a call can report the reason.
    private ByteBuffer takeAsGroup(Range whole, RangeSource byCalls) throws IOException {
        List<Bytes> sent = groups.fetch(whole.source(), request(List.of(whole.content()), Map.of()))
                .orElse(List.of());
        return sent.isEmpty()
                ? byCalls.ask(0, Math.toIntExact(whole.content().sizeBytes())).take()
                : sent.getFirst().buffer();
    }

    private CompletableFuture<Bytes> fetch(Range range, long offset, int length) {
        Bytes request = Messages.encode(Wire.Fetch.newBuilder()
                .setDigest(Messages.share(range.content().digest().bytes()))
                .setOffset(offset)
                .setLength(length)
                .build());
        return link.call(range.source(), Transfer.FETCH, request, Transfer.SILENCE_MAX);
    }

    /// The answer to a range request that was sent individually instead of over a stream.
    ///
    /// @param taken is called when the caller has taken the bytes
    private record Called(CompletableFuture<Bytes> call, Runnable taken) implements RangeSource.Answer {
        @Override
        public ByteBuffer take() throws IOException {
            ByteBuffer bytes = Transfer.await(call).buffer();
            taken.run();
            return bytes;
        }

        @Override
        public boolean arrivesWithin(Duration time) throws IOException {
            try {
                Bytes _ = Transfer.await(call, time);
                return true;
            } catch (IOException failed) {
                if (failed.getCause() instanceof TimeoutException) {
                    return false;
                }
                throw failed;
            }
        }
    }

    private final class Paced implements RangeSource {
        private final Range range;
        private final FetchQueue.Rank rank;
        private final Deque<FetchQueue.Ticket> open = new ArrayDeque<>();

        private Paced(Range range) {
            this.range = range;
            this.rank = queue(range.source()).rank(range.to() - range.from());
        }

        @Override
        public Answer ask(long offset, int length) {
            FetchQueue.Ticket ticket = queue(range.source()).add(rank, length, () -> fetch(range, offset, length));
            open.addLast(ticket);
            return new Called(ticket.answer(), () -> open.removeFirst().close());
        }

        @Override
        public void close() {
            open.reversed().forEach(FetchQueue.Ticket::close);
        }
    }

    /// Fetches the contents of several small files from one peer. Over a low-latency link, this takes a single
    /// request. Over a high-latency link, it takes several requests that each fit into the congestion window.
    void pullTogether(
            NodeId source, List<Content.File> contents, Map<Digest, EntryId> entries, Map<Digest, Bytes> found)
            throws IOException {
        NetworkLink line = lines.to(source);
        if (!line.isFar()) {
            Bytes request = request(contents, entries);
            boolean isLarge =
                    contents.stream().mapToLong(Content.File::sizeBytes).sum() >= STREAMED_GROUP_BYTES_MIN;
            Optional<List<Bytes>> streamed = isLarge ? groups.fetch(source, request) : Optional.empty();
            take(streamed.isPresent() ? streamed.get() : await(together(source, request)), found);
            return;
        }
        Deque<FetchQueue.Ticket> open = new ArrayDeque<>();
        try {
            for (int from = 0, to = 0; from < contents.size(); from = to) {
                int bytes = 0;
                while (to < contents.size() && bytes < line.contents().partBytes()) {
                    bytes += Math.toIntExact(contents.get(to++).sizeBytes());
                }
                Bytes request = request(contents.subList(from, to), entries);
                open.addLast(queue(source).add(queue(source).rank(0), bytes, () -> together(source, request)));
            }
            while (!open.isEmpty()) {
                take(await(open.getFirst().answer()), found);
                open.removeFirst().close();
            }
        } finally {
            open.reversed().forEach(FetchQueue.Ticket::close);
        }
    }

    private static Bytes request(List<Content.File> contents, Map<Digest, EntryId> entries) {
        return Transfer.some(contents.stream().map(Content.File::digest).toList(), entries);
    }

    private CompletableFuture<Bytes> together(NodeId source, Bytes request) {
        return link.call(source, Transfer.TOGETHER, request, ASK_TIMEOUT);
    }

    private static List<Bytes> await(CompletableFuture<Bytes> answer) throws IOException {
        return Messages.decode(Wire.Together.parser(), Transfer.await(answer)).getContentsList().stream()
                .map(Messages::copy)
                .toList();
    }

    private void take(List<Bytes> contents, Map<Digest, Bytes> found) {
        for (Bytes bytes : contents) {
            found.put(Digest.of(bytes), bytes);
            receivedBytes.addAndGet(bytes.size());
        }
    }
}
