package dev.lockstep.transfer;

import com.google.protobuf.ByteString;
import dev.lockstep.content.ContentStore;
import dev.lockstep.content.LackOfRoom;
import dev.lockstep.content.OpenContent;
import dev.lockstep.content.Part;
import dev.lockstep.content.Receiver;
import dev.lockstep.content.Reservations;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.RelativePath;
import dev.lockstep.stream.Stream;
import dev.lockstep.wire.Messages;
import dev.lockstep.wire.Wire;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends contents to peers and fetches contents from them. Thread-safe; long work runs on virtual threads.
public final class Transfer implements PeerContents, AutoCloseable {
    /// Most bytes in one answer.
    public static final int CHUNK_BYTES = 1 << 20;
    /// The names of all calls of this class begin with this.
    public static final String PREFIX = "content.";

    static final String FETCH = PREFIX + "fetch";
    static final String STAGE = PREFIX + "stage";
    static final String HAS = PREFIX + "has";
    static final String CLAIMS = PREFIX + "claims";
    static final String DATA = PREFIX + "data";
    static final String TOGETHER = PREFIX + "together";
    static final String CUT = PREFIX + "cut";
    static final String STREAMS = PREFIX + "streams";
    private static final int WINDOW_CHUNKS = 4;
    /// For smaller contents, parts of the previous revision are not reused.
    static final long REUSED_BYTES_MIN = 1 << 20;
    /// Chunks in memory at once. Large contents have a separate limit, so that small ones do not wait for them.
    private static final int CHUNKS_MAX = 16;
    static final long LARGE_BYTES = 8L * CHUNK_BYTES;
    private static final int LARGE_CHUNKS_MAX = 2 * WINDOW_CHUNKS;
    static final Duration CHUNK_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STAGE_TIMEOUT = Duration.ofSeconds(5);
    /// Most contents in one question.
    static final int HAS_MAX = 256;

    private final NodeId self;
    private final Supplier<List<NodeId>> voters;
    private final PeerLink link;
    private final ContentStore store;
    private final ContentStreams streams;
    private final Parcels parcels;
    private final Spreading spreading;
    private final Turns turns;
    private final ContentCalls calls;
    private volatile Supplier<List<NodeId>> readers = List::of;
    private final Semaphore chunks = new Semaphore(CHUNKS_MAX, true);
    private final Semaphore largeChunks = new Semaphore(LARGE_CHUNKS_MAX, true);
    private final Map<Digest, CompletableFuture<Void>> underWay = new ConcurrentHashMap<>();
    /// The large contents among those under way. [#LARGE_CHUNKS_MAX] keeps them few.
    private final Map<Digest, Receiving> receiving = new ConcurrentHashMap<>();
    private final Executor workers;
    private final Runnable stop;

    /// Where the work runs.
    ///
    /// @param workers for tasks that block
    /// @param afterPause runs a task about a second later
    /// @param stop interrupts the workers
    public record Threads(Executor workers, Executor afterPause, Runnable stop) {
        static Threads virtual() {
            ExecutorService workers = Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("transfer-", 0).factory());
            Executor untilStopped = task -> {
                try {
                    workers.execute(task);
                } catch (RejectedExecutionException stopping) {
                    // Nobody waits for the result any more.
                }
            };
            return new Threads(
                    untilStopped, CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS), workers::shutdownNow);
        }
    }

    /// @param voters all voting nodes, including this one
    /// @param witness the one among them that gets a content only if a server cannot take it
    public Transfer(
            NodeId self,
            Supplier<List<NodeId>> voters,
            Supplier<Optional<NodeId>> witness,
            PeerLink link,
            PeerStreamLink streamLink,
            ContentStore store) {
        this(self, voters, witness, link, Optional.of(streamLink), store, Threads.virtual());
    }

    /// @param streamLink without one, all bytes travel in calls
    public Transfer(
            NodeId self,
            Supplier<List<NodeId>> voters,
            Supplier<Optional<NodeId>> witness,
            PeerLink link,
            Optional<PeerStreamLink> streamLink,
            ContentStore store,
            Threads threads) {
        PeerStreamLink lines = streamLink.orElse(_ -> {
            throw new IOException("no streams");
        });
        this.workers = threads.workers();
        this.stop = threads.stop();
        this.self = self;
        this.voters = voters;
        this.link = link;
        this.store = store;
        this.turns = new Turns(link, System::nanoTime);
        this.streams = new ContentStreams(lines, store, new ParcelIntake(store, underWay), turns);
        this.parcels = new Parcels(peer -> openForParcels(lines, peer), store, Parcels.SILENCE_MAX);
        Spreading.Batches batches = streamLink.isPresent()
                ? parcels::send
                : (_, _, _) -> CompletableFuture.completedFuture(Parcels.Arrival.REFUSED);
        this.spreading = new Spreading(self, voters, witness, link, store, batches, threads);
        this.calls = new ContentCalls(store, turns, this::fetch, spreading::claims);
    }

    // --- to the others ---

    @Override
    public CompletableFuture<Void> makeDurable(Content.File content) {
        return makeDurable(content, store.inFolder().proposedPath(content.digest()));
    }

    /// @param path sent along so that peers can show it with the progress of the transfer
    public CompletableFuture<Void> makeDurable(Content.File content, Optional<RelativePath> path) {
        return spreading.makeDurable(content, path);
    }

    /// @throws IOException also if the peer is of a build that takes no parcels
    private Stream openForParcels(PeerStreamLink streamLink, NodeId peer) throws IOException {
        if (await(link.call(peer, STREAMS, Bytes.EMPTY, STAGE_TIMEOUT), STAGE_TIMEOUT)
                .equals(Bytes.EMPTY)) {
            throw new IOException("the peer takes no parcels");
        }
        return streamLink.open(peer);
    }

    static Wire.Stage.Builder stage(Content.File content, Optional<RelativePath> path) {
        return Wire.Stage.newBuilder()
                .setDigest(Messages.share(content.digest().bytes()))
                .setSizeBytes(content.sizeBytes())
                .setPath(Messages.share(path.map(RelativePath::toBytes).orElse(Bytes.EMPTY)));
    }

    static Content.File content(Wire.Stage stage) {
        return new Content.File(new Digest(Messages.copy(stage.getDigest())), stage.getSizeBytes());
    }

    static Optional<RelativePath> path(Wire.Stage stage) {
        return stage.getPath().isEmpty()
                ? Optional.empty()
                : Optional.of(RelativePath.of(Messages.copy(stage.getPath())));
    }

    // --- from the others ---

    @Override
    public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
        return fetch(content, path, voters.get());
    }

    /// For a reader: from now on it takes large contents from other readers where it can.
    public void shareWith(Supplier<List<NodeId>> allReaders) {
        readers = allReaders;
    }

    /// Spreads the fetches of readers over all nodes that have the content.
    private List<NodeId> inTurn(Content.File content, List<NodeId> sources) throws InterruptedException {
        List<NodeId> fellows = new ArrayList<>(readers.get());
        if (!fellows.remove(self) || fellows.isEmpty()) {
            return sources;
        }
        List<NodeId> order = new ArrayList<>(sources);
        Collections.shuffle(order);
        if (content.sizeBytes() > LARGE_BYTES) {
            Collections.shuffle(fellows);
            fellows.addAll(order);
            turns.await(content.digest(), fellows).ifPresent(order::addFirst);
        }
        return order;
    }

    private CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path, List<NodeId> sources) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        CompletableFuture<Void> before = underWay.putIfAbsent(content.digest(), done);
        if (before != null) {
            return before;
        }
        var _ = CompletableFuture.runAsync(() -> pullFromAny(content, path, sources), workers)
                .whenComplete((_, failure) -> {
                    underWay.remove(content.digest());
                    boolean _ = failure == null ? done.complete(null) : done.completeExceptionally(failure);
                });
        return done;
    }

    @Override
    public CompletableFuture<Map<Digest, Bytes>> fetchTogether(List<Content.File> contents) {
        return CompletableFuture.supplyAsync(() -> pullTogether(contents), workers);
    }

    private Map<Digest, Bytes> pullTogether(List<Content.File> contents) {
        Map<Digest, Bytes> found = new HashMap<>();
        for (NodeId source : voters.get()) {
            List<Digest> lacking = contents.stream()
                    .map(Content.File::digest)
                    .filter(digest -> !found.containsKey(digest))
                    .toList();
            if (!source.equals(self) && !lacking.isEmpty()) {
                try {
                    Bytes answer = await(link.call(source, TOGETHER, some(lacking), CHUNK_TIMEOUT), CHUNK_TIMEOUT);
                    for (ByteString content :
                            Messages.decode(Wire.Together.parser(), answer).getContentsList()) {
                        Bytes bytes = Messages.copy(content);
                        found.put(Digest.of(bytes), bytes);
                    }
                } catch (IOException unreachable) {
                    // Try the next peer.
                }
            }
        }
        return found;
    }

    /// Encodes a question about several contents.
    static Bytes some(List<Digest> contents) {
        return Messages.encode(Wire.Has.newBuilder()
                .addAllDigests(contents.stream()
                        .map(digest -> Messages.share(digest.bytes()))
                        .toList())
                .build());
    }

    /// The large contents that this node is receiving.
    public List<Receiving> receiving() {
        return List.copyOf(receiving.values());
    }

    private void pullFromAny(Content.File content, Optional<RelativePath> path, List<NodeId> sources) {
        Semaphore memory = content.sizeBytes() > LARGE_BYTES ? largeChunks : chunks;
        int window = Math.clamp(Math.ceilDiv(content.sizeBytes(), CHUNK_BYTES), 1, WINDOW_CHUNKS);
        memory.acquireUninterruptibly(window);
        try {
            if (store.hasStagedDurably(content.digest())
                    || (path.isPresent() && stageGrown(content, path.get(), sources))
                    || stageOwn(content)) {
                return;
            }
            IOException last = new IOException("no peer to fetch from");
            for (NodeId source : inTurn(content, sources)) {
                if (!source.equals(self)) {
                    try {
                        pullFrom(source, content, path);
                        return;
                    } catch (IOException failure) {
                        // A later source may know that the content has holes.
                        last = last instanceof LackOfRoom ? last : failure;
                    }
                }
            }
            throw last;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("stopping", stopping));
        } finally {
            receiving.remove(content.digest());
            memory.release(window);
        }
    }

    /// Fetches only the new end of a file that has grown.
    private boolean stageGrown(Content.File content, RelativePath path, List<NodeId> sources) throws IOException {
        if (store.growing().has(content, path)) {
            // The folder needs it whole: its file cannot be appended to.
            return false;
        }
        return store.stageGrown(content, path)
                || sources.stream()
                        .filter(source -> !source.equals(self))
                        .anyMatch(source -> store.growing()
                                .stage(
                                        content,
                                        path,
                                        (from, to, sink) ->
                                                pull(content, source, from, to, at -> OwnParts.absent(at, to), sink)));
    }

    private void pullFrom(NodeId source, Content.File content, Optional<RelativePath> path) throws IOException {
        try (Receiver resumed = store.resume(content, dataSize(content, source))) {
            if (resumed != null) {
                complete(resumed, source, content, path, chunksOf(content));
                return;
            }
        } catch (Receiver.OtherContent damaged) {
            // The first bytes were wrong, and are removed: fetch the whole content.
        }
        OpenContent before = path.isPresent() && content.sizeBytes() >= REUSED_BYTES_MIN ? before(path.get()) : null;
        if (before != null) {
            try (OwnParts own = new OwnParts(before, content.sizeBytes(), from -> cut(source, content, from))) {
                stageFrom(source, content, path, own);
                return;
            } catch (Receiver.OtherContent sameSums) {
                // Two different parts had the same checksum: fetch the whole content.
            }
        }
        stageFrom(source, content, path, chunksOf(content));
    }

    /// Asks a peer how much room a content needs. Older builds do not say.
    Reservations.DataSize dataSize(Content.File content, NodeId source) {
        return () -> {
            try {
                return Long.parseLong(
                        await(link.call(source, DATA, content.digest().bytes(), STAGE_TIMEOUT), STAGE_TIMEOUT)
                                .toUtf8());
            } catch (IOException | NumberFormatException unknown) {
                return content.sizeBytes();
            }
        };
    }

    private @Nullable OpenContent before(RelativePath path) {
        try {
            return store.inFolder().openAt(path);
        } catch (IOException unreadable) {
            return null;
        }
    }

    private void stageFrom(NodeId source, Content.File content, Optional<RelativePath> path, Parts parts)
            throws IOException {
        try (Receiver receiver = store.receive(content, dataSize(content, source))) {
            complete(receiver, source, content, path, parts);
        }
    }

    private void complete(
            Receiver receiver, NodeId source, Content.File content, Optional<RelativePath> path, Parts parts)
            throws IOException {
        pull(content, source, receiver.received(), content.sizeBytes(), parts, bytes -> {
            parts.write(bytes, receiver);
            if (content.sizeBytes() > LARGE_BYTES) {
                receiving.put(content.digest(), new Receiving(content, path, receiver.received(), source));
            }
        });
        receiver.finish();
    }

    private List<Part> cut(NodeId source, Content.File content, long from) throws IOException {
        Bytes request = Messages.encode(Wire.Cut.newBuilder()
                .setDigest(Messages.share(content.digest().bytes()))
                .setOffset(from)
                .build());
        Wire.CutAnswer answer = Messages.decode(
                Wire.CutAnswer.parser(), await(link.call(source, CUT, request, CHUNK_TIMEOUT), CHUNK_TIMEOUT));
        List<Part> parts = new ArrayList<>();
        for (int i = 0; i < answer.getLengthsCount(); i++) {
            int length = answer.getLengths(i);
            if (length <= 0 || length > Part.LENGTH_MAX) {
                throw new IOException("a part out of bounds from " + source);
            }
            parts.add(new Part(length, answer.getSums(i)));
        }
        if (parts.isEmpty()) {
            throw new IOException("no parts from " + source);
        }
        return parts;
    }

    /// Copies a content that this node already has, such as an older revision or the original of a copied file.
    private boolean stageOwn(Content.File content) throws LackOfRoom {
        try {
            if (!store.has(content.digest())) {
                return false;
            }
            store.stagePrivately(content);
            return true;
        } catch (LackOfRoom full) {
            throw full;
        } catch (IOException notAsItShould) {
            return false;
        }
    }

    /// Fetches a content from a peer into the receiver. The caller finishes the receiver, which verifies the
    /// content.
    void pull(Content.File content, NodeId source, Receiver receiver) throws IOException {
        pull(content, source, 0, content.sizeBytes(), chunksOf(content), receiver::write);
    }

    /// Splits a content into the parts in which it is received. Parts without local bytes are fetched.
    @FunctionalInterface
    interface Parts {
        OwnParts.Found next(long from);

        default void write(ByteBuffer part, Receiver receiver) throws IOException {
            receiver.write(part);
        }
    }

    private static Parts chunksOf(Content.File content) {
        return from -> OwnParts.absent(from, content.sizeBytes());
    }

    /// Fetches the bytes from `from` to before `to`.
    private void pull(Content.File content, NodeId source, long from, long to, Parts parts, OpenContent.Sink sink)
            throws IOException {
        Deque<Carrier.Answer> window = new ArrayDeque<>();
        long asked = from;
        long received = from;
        try (Carrier carrier = carrier(source, content, to - from)) {
            while (received < to) {
                while (window.size() < WINDOW_CHUNKS && asked < to) {
                    OwnParts.Found part = parts.next(asked);
                    Bytes own = part.own();
                    window.addLast(own != null ? own::buffer : carrier.ask(asked, part.length()));
                    asked += part.length();
                }
                ByteBuffer chunk = window.removeFirst().take();
                if (!chunk.hasRemaining()) {
                    throw new IOException("an empty chunk from " + source);
                }
                received += chunk.remaining();
                sink.write(chunk);
                letOthersRun();
            }
        }
    }

    /// Fast transfers may never block, and a virtual thread that does not block keeps other ones from running.
    @SuppressWarnings("ThreadPriorityCheck")
    private static void letOthersRun() {
        Thread.yield();
    }

    private Carrier carrier(NodeId source, Content.File content, long bytes) {
        Carrier byCalls = (offset, length) -> {
            Bytes request = Messages.encode(Wire.Fetch.newBuilder()
                    .setDigest(Messages.share(content.digest().bytes()))
                    .setOffset(offset)
                    .setLength(length)
                    .build());
            CompletableFuture<Bytes> answer = link.call(source, FETCH, request, CHUNK_TIMEOUT);
            return () -> await(answer, CHUNK_TIMEOUT).buffer();
        };
        return bytes > LARGE_BYTES && takesStreams(source) ? streams.open(source, content.digest(), byCalls) : byCalls;
    }

    /// Older builds do not support streams.
    private boolean takesStreams(NodeId source) {
        try {
            Bytes _ = await(link.call(source, STREAMS, Bytes.EMPTY, STAGE_TIMEOUT), STAGE_TIMEOUT);
            return true;
        } catch (IOException no) {
            return false;
        }
    }

    static Bytes await(CompletableFuture<Bytes> answer, Duration timeout) throws IOException {
        try {
            return answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException failure) {
            throw new IOException(String.valueOf(failure.getMessage()), failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("stopping", interrupted);
        }
    }

    // --- for the others ---

    /// Answers a call whose method begins with [#PREFIX].
    public Bytes serve(String method, Bytes request) throws IOException {
        return calls.serve(method, request);
    }

    /// Sends parts of a large content over a stream until the peer closes it.
    ///
    /// @throws IOException when the peer closes the stream, or the content cannot be read on this node
    public void serve(Stream stream) throws IOException {
        streams.serve(stream);
    }

    @Override
    public void close() {
        parcels.close();
        stop.run();
    }
}
