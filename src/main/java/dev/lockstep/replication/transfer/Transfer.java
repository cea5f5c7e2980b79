package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.PeerLines;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/// Sends contents to peers by [QuorumWrites], fetches them by [Downloads], and answers peers by [ContentCalls] and
/// [ContentStreams]. Thread-safe; long work runs on virtual threads.
public final class Transfer implements PeerContents, AutoCloseable {
    /// Most bytes in one answer.
    public static final int RANGE_BYTES = 1 << 20;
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

    /// For smaller contents, chunks of the previous revision are not reused.
    static final long REUSED_BYTES_MIN = 1 << 20;

    static final long LARGE_BYTES = 8L * RANGE_BYTES;

    static final Duration SILENCE_MAX = Duration.ofSeconds(30);
    static final Duration STAGE_TIMEOUT = Duration.ofSeconds(5);
    /// Most contents in one question.
    static final int HAS_MAX = 256;

    private final Supplier<List<NodeId>> voters;
    private final PeerLink link;
    private final ContentStore store;
    private final ContentStreams streams;
    private final BatchSender batchSender;
    private final QuorumWrites quorumWrites;
    private final Downloads downloads;
    private final Pulls pulls;
    private final ContentCalls calls;
    private volatile Supplier<List<NodeId>> readers = List::of;
    private final Runnable stop;

    /// Where the work runs.
    ///
    /// @param workers for tasks that block
    /// @param afterPause runs a task about a second later
    /// @param stop interrupts the workers
    public record Threads(Executor workers, Executor afterPause, Runnable stop) {
        public static Threads virtual() {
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

    /// The other members, and the ways to them.
    ///
    /// @param voters  all voting nodes, including this one
    /// @param witness the one among them that gets a content only if a server cannot take it
    public record Reach(
            Supplier<List<NodeId>> voters, Supplier<Optional<NodeId>> witness, PeerLink link, PeerLines lines) {}

    /// @param streamLink without one, all bytes travel in calls
    public Transfer(
            NodeId self, Reach reach, Optional<PeerStreamLink> streamLink, ContentStore store, Threads threads) {
        PeerStreamLink opener = streamLink.orElse(_ -> {
            throw new IOException("no streams");
        });
        this.stop = threads.stop();
        this.voters = reach.voters();
        this.link = reach.link();
        this.store = store;
        PeerLines lines = reach.lines();
        Map<Digest, CompletableFuture<Void>> underWay = new ConcurrentHashMap<>();
        SendPermits permits = new SendPermits(link, System::nanoTime);
        this.streams = new ContentStreams(opener, store, new BatchReceiver(store, underWay), permits);
        this.batchSender = new BatchSender(peer -> openForBatches(opener, peer), store, BatchSender.SILENCE_MAX);
        SourceChoice sources =
                new SourceChoice(self, voters, reach.witness(), () -> readers.get(), link, lines, permits);
        this.pulls = new Pulls(link, lines, streams);
        this.downloads = new Downloads(reach, store, sources, pulls, threads.workers(), underWay);
        QuorumWrites.Batches batches = streamLink.isPresent()
                ? batchSender::send
                : (_, _, _) -> CompletableFuture.completedFuture(BatchSender.Arrival.REFUSED);
        this.quorumWrites = new QuorumWrites(self, reach, store, batches, threads);
        this.calls = new ContentCalls(store, permits, lines, downloads, quorumWrites::claims);
    }

    // --- to the others ---

    @Override
    public CompletableFuture<Void> makeDurable(Content.File content) {
        return makeDurable(content, store.inFolder().proposedPath(content.digest()));
    }

    /// @param path sent along so that peers can show it with the progress of the transfer
    public CompletableFuture<Void> makeDurable(Content.File content, Optional<RelativePath> path) {
        return quorumWrites.makeDurable(content, path);
    }

    @Override
    public LineSpeed sendingSpeed() {
        return quorumWrites.sendingSpeed();
    }

    @Override
    public LineSpeed fetchingSpeed() {
        return quorumWrites.fetchingSpeed();
    }

    /// How often contents had to travel in calls because a stream could not be opened or broke.
    public long streamFallbacks() {
        return streams.fallbacks() + batchSender.fallbacks();
    }

    /// @throws IOException also if the peer is of a build that takes no batches
    private Stream openForBatches(PeerStreamLink streamLink, NodeId peer) throws IOException {
        if (await(link.call(peer, STREAMS, Bytes.EMPTY, STAGE_TIMEOUT), STAGE_TIMEOUT)
                .equals(Bytes.EMPTY)) {
            throw new IOException("the peer takes no batches");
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
        return downloads.fetch(content, path, voters.get());
    }

    /// From now on a reader takes large contents from other readers where it can, and any node does if no voter has
    /// them.
    public void shareWith(Supplier<List<NodeId>> allReaders) {
        readers = allReaders;
    }

    @Override
    public CompletableFuture<Map<Digest, Bytes>> fetchTogether(List<Content.File> contents) {
        return downloads.fetchTogether(contents, voters.get());
    }

    /// Encodes a question about several contents.
    static Bytes some(List<Digest> contents) {
        return Messages.encode(Wire.Has.newBuilder()
                .addAllDigests(contents.stream()
                        .map(digest -> Messages.share(digest.bytes()))
                        .toList())
                .build());
    }

    /// The large or slow contents that this node is receiving.
    public List<Receiving> receiving() {
        return downloads.receiving();
    }

    Downloads downloads() {
        return downloads;
    }

    /// The bytes that this node has fetched since its start.
    public long fetchedBytes() {
        return pulls.receivedBytes();
    }

    /// Waits until the call is answered, or its peer is silent.
    static Bytes await(CompletableFuture<Bytes> answer) throws IOException {
        return await(answer, Duration.ofMillis(Long.MAX_VALUE));
    }

    /// Like [Futures#get], for workers that an interrupt stops like any other failure.
    static Bytes await(CompletableFuture<Bytes> answer, Duration timeout) throws IOException {
        try {
            return Futures.get(answer, timeout);
        } catch (TimeoutException late) {
            throw new IOException(String.valueOf(late.getMessage()), late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("stopping", interrupted);
        }
    }

    // --- for the others ---

    /// Answers a call whose method begins with [#PREFIX].
    public Bytes serve(String method, Bytes request) throws IOException {
        return calls.serve(method, request, false);
    }

    /// The same for a far peer, whose fetches count towards the limit for sending.
    public Bytes serveFar(String method, Bytes request) throws IOException {
        return calls.serve(method, request, true);
    }

    /// Sends ranges of a large content over a stream until the peer closes it.
    ///
    /// @throws IOException when the peer closes the stream, or the content cannot be read on this node
    public void serve(Stream stream) throws IOException {
        streams.serve(stream);
    }

    @Override
    public void close() {
        batchSender.close();
        stop.run();
    }
}
