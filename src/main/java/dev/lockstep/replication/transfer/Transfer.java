package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The entry point of this package. Sends file contents to peers through [QuorumWrites], fetches them through
/// [Downloads], and serves the requests of peers through [ContentCalls] and [ContentStreams]. Thread-safe;
/// long-running work runs on virtual threads.
public final class Transfer implements PeerContents, AutoCloseable {
    /// The maximum number of bytes of file data in one reply to a peer.
    public static final int RANGE_BYTES = 1 << 20;
    /// The common prefix of the method names of all calls that this class serves.
    public static final String PREFIX = "content.";

    static final String FETCH = PREFIX + "fetch";
    static final String STAGE = PREFIX + "stage";
    static final String HAS = PREFIX + "has";
    static final String CLAIMS = PREFIX + "claims";
    static final String DATA = PREFIX + "data";
    static final String TOGETHER = PREFIX + "together";
    static final String CUT = PREFIX + "cut";
    static final String OPEN = PREFIX + "open";
    static final String STREAMS = PREFIX + "streams";

    /// The minimum size of a file for a delta transfer, which reuses the unchanged chunks of the previous
    /// revision.
    static final long REUSED_BYTES_MIN = 1 << 20;

    static final long LARGE_BYTES = 8L * RANGE_BYTES;

    static final Duration SILENCE_MAX = Duration.ofSeconds(30);
    static final Duration STAGE_TIMEOUT = Duration.ofSeconds(5);
    /// The maximum number of file contents that one request can ask a peer about.
    static final int HAS_MAX = 256;

    private final NodeId self;
    private final Supplier<List<NodeId>> voters;
    private final PeerLink link;
    private final ContentStore store;
    private final ContentStreams streams;
    private final GroupStreams groups;
    private final BatchSender batchSender;
    private final QuorumWrites quorumWrites;
    private final Downloads downloads;
    private final Pulls pulls;
    private final ContentCalls calls;
    private volatile Supplier<List<NodeId>> readers = List::of;
    private final Runnable stop;

    /// The executors that run the transfers.
    ///
    /// @param workers runs tasks that block
    /// @param afterPause runs a task about a second later
    /// @param stop interrupts the workers
    /// @param senders runs the senders of batches, which read files and would block the carrier of a virtual
    ///     thread
    /// @param senderIdleMax how long an idle sender keeps its stream. The receiver waits longer
    public record Threads(
            Executor workers,
            Executor afterPause,
            Runnable stop,
            Executor senders,
            Duration senderIdleMax,
            LongSupplier clock) {
        public static Threads virtual() {
            ExecutorService workers = Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("transfer-", 0).factory());
            Executor untilStopped = task -> {
                try {
                    workers.execute(task);
                } catch (RejectedExecutionException stopping) {
                    // The node is stopping, so nobody is waiting for the result any more.
                }
            };
            return new Threads(
                    untilStopped,
                    CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS),
                    workers::shutdownNow,
                    task -> Thread.ofPlatform().daemon().name("batches").start(task),
                    Duration.ofSeconds(20),
                    System::nanoTime);
        }
    }

    /// The members of the cluster, and the connections to them.
    ///
    /// @param voters all voting nodes, including this one
    /// @param witness the cluster's witness, if there is one. The witness is a voter that receives a file content
    ///     only if a server cannot store that content.
    public record Reach(
            Supplier<List<NodeId>> voters, Supplier<Optional<NodeId>> witness, PeerLink link, NetworkLinks lines) {}

    /// @param streamLink opens streams to peers; if it is empty, all bytes are transferred by individual requests
    public Transfer(
            NodeId self, Reach reach, Optional<PeerStreamLink> streamLink, ContentStore store, Threads threads) {
        PeerStreamLink opener = streamLink.orElse(_ -> {
            throw new IOException("streams are not enabled on this node");
        });
        this.self = self;
        this.stop = threads.stop();
        this.voters = reach.voters();
        this.link = reach.link();
        this.store = store;
        NetworkLinks lines = reach.lines();
        Map<Digest, CompletableFuture<Void>> underWay = new ConcurrentHashMap<>();
        SendPermits permits = new SendPermits(link, threads.clock());
        this.streams = new ContentStreams(opener, store, new BatchReceiver(store, underWay), permits);
        this.groups = new GroupStreams(opener, threads);
        this.batchSender = new BatchSender(opener, store, BatchSender.SILENCE_MAX, threads);
        SourceChoice sources =
                new SourceChoice(self, voters, reach.witness(), () -> readers.get(), link, lines, permits);
        this.pulls = new Pulls(link, lines, streams, groups, threads.clock());
        this.downloads = new Downloads(reach, store, sources, pulls, threads.workers(), underWay);
        QuorumWrites.Batches batches = streamLink.isPresent()
                ? batchSender::send
                : (_, _, _) -> CompletableFuture.completedFuture(BatchSender.Arrival.REFUSED);
        this.quorumWrites = new QuorumWrites(self, reach, store, batches, threads);
        this.calls = new ContentCalls(store, permits, lines, downloads, quorumWrites::claims);
    }

    // --- sending to peers ---

    @Override
    public CompletableFuture<Void> makeDurable(Content.File content) {
        return makeDurable(content, store.inFolder().proposedPath(content.digest()));
    }

    /// Stores the content of a file on a majority of the voters, like [#makeDurable(Content.File)], and also
    /// tells the peers the file's path.
    ///
    /// @param path is sent to the peers, which display the path together with the progress of the transfer
    public CompletableFuture<Void> makeDurable(Content.File content, Optional<RelativePath> path) {
        return quorumWrites.makeDurable(content, path);
    }

    @Override
    public CompletableFuture<?> probe(NodeId peer) {
        return link.call(peer, HAS, Bytes.EMPTY, STAGE_TIMEOUT);
    }

    @Override
    public CompletableFuture<List<NodeId>> whereOpen(EntryId entry, boolean countsReaders) {
        Bytes request = Messages.encode(Wire.OpenQuestion.newBuilder()
                .setEntry(entry.value())
                .setCountsReaders(countsReaders)
                .build());
        List<CompletableFuture<List<NodeId>>> answers = List.of(voters.get(), readers.get()).stream()
                .flatMap(List::stream)
                .filter(peer -> !peer.equals(self))
                .map(peer -> link.call(peer, OPEN, request, STAGE_TIMEOUT)
                        .handle((answer, silent) ->
                                silent == null && answer.size() > 0 ? List.of(peer) : List.<NodeId>of()))
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> answers.stream()
                        .flatMap(one -> one.resultNow().stream())
                        .toList());
    }

    @Override
    public LinkSpeed sendingSpeed() {
        return quorumWrites.sendingSpeed();
    }

    @Override
    public LinkSpeed fetchingSpeed() {
        return quorumWrites.fetchingSpeed();
    }

    /// Returns how often files were transferred by individual requests because a stream could not be opened or
    /// broke.
    public long streamFallbacks() {
        return streams.fallbacks() + groups.fallbacks() + batchSender.fallbacks();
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

    // --- fetching from peers ---

    @Override
    public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
        return downloads.fetch(content, path, voters.get());
    }

    /// Enables fetching from reader nodes. After this call, a reader fetches large files from other readers if
    /// possible. Any node also fetches a file from a reader if no voter has the file's content.
    public void shareWith(Supplier<List<NodeId>> allReaders) {
        readers = allReaders;
    }

    @Override
    public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
            List<Content.File> contents, Map<Digest, EntryId> entries) {
        return downloads.fetchTogether(contents, entries, voters.get());
    }

    static Bytes some(List<Digest> contents) {
        return some(contents, Map.of());
    }

    static Bytes some(List<Digest> contents, Map<Digest, EntryId> entries) {
        return Messages.encode(Wire.Has.newBuilder()
                .addAllEntries(contents.stream()
                        .filter(entries::containsKey)
                        .map(digest ->
                                Objects.requireNonNull(entries.get(digest)).value())
                        .toList())
                .addAllDigests(contents.stream()
                        .map(digest -> Messages.share(digest.bytes()))
                        .toList())
                .build());
    }

    /// Returns the progress of the downloads that are large or slow.
    public List<Receiving> receiving() {
        return downloads.receiving();
    }

    List<NodeId> voters() {
        return voters.get();
    }

    Downloads downloads() {
        return downloads;
    }

    /// Returns the number of bytes that this node has fetched since it started.
    public long fetchedBytes() {
        return pulls.receivedBytes();
    }

    /// Waits until the call is answered or fails. The call itself fails if its peer stops responding.
    static Bytes await(CompletableFuture<Bytes> answer) throws IOException {
        return await(answer, Duration.ofMillis(Long.MAX_VALUE));
    }

    /// Like [Futures#get], but converts a timeout or an interrupt into an `IOException`.
    static Bytes await(CompletableFuture<Bytes> answer, Duration timeout) throws IOException {
        try {
            return Futures.get(answer, timeout);
        } catch (TimeoutException late) {
            throw new IOException(Causes.message(late), late);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("the node is stopping", interrupted);
        }
    }

    // --- serving peers ---

    /// Answers a peer's request whose method name begins with [#PREFIX].
    public Bytes serve(String method, Bytes request) throws IOException {
        return calls.serve(method, request, false);
    }

    /// Like [#serve(String, Bytes)], but for a high-latency peer. Data that is sent to such a peer is subject to
    /// the send rate limit.
    public Bytes serveFar(String method, Bytes request) throws IOException {
        return calls.serve(method, request, true);
    }

    /// Sends byte ranges of a large file over a stream until the peer closes the stream.
    ///
    /// @throws IOException when the peer closes the stream, or the content cannot be read on this node
    public void serve(Stream stream) throws IOException {
        streams.serve(stream);
    }

    @Override
    public void close() {
        batchSender.close();
        groups.close();
        stop.run();
    }
}
