package dev.lockstep.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests how files of medium size are stored on a majority of the voters.
@Timeout(60)
final class BatchSenderTest {
    private static final String STAGE = "content.stage";
    private static final String FETCH = "content.fetch";
    private static final int BYTES = 100_000;
    private static final Executor CALLS = work -> Thread.ofVirtual().start(work);

    @TempDir
    private Path home;

    private final Random random = new Random(7);
    private final List<NodeId> nodes = new ArrayList<>();
    private final Map<NodeId, Side> sides = new LinkedHashMap<>();
    private final Map<NodeId, Transfer> transfers = new LinkedHashMap<>();
    private final Queue<String> calls = new ConcurrentLinkedQueue<>();
    private final AtomicLong streamedBytes = new AtomicLong();
    private final Set<NodeId> silent = new HashSet<>();
    private final Set<NodeId> dead = new HashSet<>();
    /// By default, delayed tasks never run, so that no peer counts as slow just because the test machine is busy.
    private Executor afterPause = _ -> {};

    private void start(int count) throws IOException {
        for (int i = 1; i <= count; i++) {
            NodeId id = new NodeId("node" + i);
            Side side = new Side(home.resolve(id.value()));
            nodes.add(id);
            sides.put(id, side);
            PeerLink link = (peer, method, request, _) -> call(peer, method, request);
            Transfer.Reach reach =
                    new Transfer.Reach(() -> nodes, Optional::empty, link, new NetworkLinks(System::nanoTime));
            Transfer.Threads real = Transfer.Threads.virtual();
            Transfer.Threads threads = new Transfer.Threads(
                    real.workers(), afterPause, real.stop(), real.senders(), real.senderIdleMax(), real.clock());
            transfers.put(id, new Transfer(id, reach, Optional.of(this::open), side.store, threads));
        }
    }

    @AfterEach
    void close() throws IOException {
        transfers.values().forEach(Transfer::close);
        for (Side side : sides.values()) {
            side.close();
        }
    }

    private CompletableFuture<Bytes> call(NodeId peer, String method, Bytes request) {
        calls.add(method);
        if (dead.contains(peer)) {
            return CompletableFuture.failedFuture(new IOException("the peer is down"));
        }
        if (silent.contains(peer)) {
            return new CompletableFuture<>();
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return transfer(peer).serve(method, request);
                    } catch (IOException refused) {
                        throw new java.io.UncheckedIOException(refused);
                    }
                },
                CALLS);
    }

    private Stream open(NodeId peer) throws IOException {
        if (dead.contains(peer) || silent.contains(peer)) {
            throw new IOException("the peer does not accept the connection");
        }
        Stream stream = Side.connect(connection -> transfer(peer).serve(connection));
        return new Stream() {
            @Override
            public void read(ByteBuffer target) throws IOException {
                stream.read(target);
            }

            @Override
            public void write(ByteBuffer source) throws IOException {
                streamedBytes.addAndGet(source.remaining());
                stream.write(source);
            }

            @Override
            public void close() {
                stream.close();
            }
        };
    }

    private Transfer transfer(NodeId node) {
        return Objects.requireNonNull(transfers.get(node));
    }

    private Side side(int number) {
        return Objects.requireNonNull(sides.get(node(number)));
    }

    private static NodeId node(int number) {
        return new NodeId("node" + number);
    }

    private byte[] bytes(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    private List<Content.File> save(int count) throws IOException {
        List<Content.File> saved = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            saved.add(side(1).save("f" + i, bytes(BYTES + i)));
        }
        return saved;
    }

    private void spread(List<Content.File> contents) {
        CompletableFuture.allOf(
                        contents.stream().map(transfer(node(1))::makeDurable).toArray(CompletableFuture[]::new))
                .orTimeout(30, TimeUnit.SECONDS)
                .join();
    }

    private long holders(Content.File content) throws IOException {
        long holders = 0;
        for (Side side : sides.values()) {
            holders += side.store.staged().has(content.digest()) ? 1 : 0;
        }
        return holders;
    }

    @Test
    void manyFilesAreSentInBatchesInsteadOfIndividually() throws IOException {
        start(3);
        List<Content.File> contents = save(300);
        spread(contents);
        for (Content.File content : contents) {
            assertThat(holders(content)).isEqualTo(2);
        }
        assertThat(calls).doesNotContain(STAGE, FETCH);
    }

    @Test
    void fileReachesAMajorityWhileTwoOfFiveNodesAreDown() throws IOException {
        start(5);
        dead.add(node(2));
        dead.add(node(4));
        List<Content.File> contents = save(20);
        spread(contents);
        for (Content.File content : contents) {
            assertThat(holders(content)).isEqualTo(3);
        }
    }

    @Test
    void quorumWriteFailsIfNoMajorityIsReachable() throws IOException {
        afterPause = Runnable::run;
        start(3);
        dead.add(node(2));
        dead.add(node(3));
        Content.File content = save(1).getFirst();
        // The message may report 0 nodes, because the sender does not store an extra copy itself if both
        // peers have already failed.
        assertThatThrownBy(() -> spread(List.of(content))).hasMessageMatching(".* on only [01] of 3 nodes");
    }

    @Test
    void transferIsSkippedIfThePeerAlreadyHasTheContent() throws IOException {
        start(3);
        byte[] known = bytes(BYTES);
        String name = Digest.of(Bytes.wrap(known)).toString();
        Files.write(home.resolve("node2/state/history").resolve(name), known);
        Files.write(home.resolve("node3/state/history").resolve(name), known);
        Content.File content = side(1).save("copy", known);
        spread(List.of(content));
        assertThat(holders(content)).isEqualTo(2);
        assertThat(calls).doesNotContain(STAGE, FETCH);
        assertThat(streamedBytes.get()).isLessThan(BYTES / 10);
    }

    /// Individual requests are better than a batch here, because they fetch only the chunks that have changed.
    @Test
    void editedLargeFileIsNotSentInABatch() throws IOException {
        start(3);
        byte[] before = bytes(5 << 20);
        Files.write(home.resolve("node2/folder/f"), before);
        Files.write(home.resolve("node3/folder/f"), before);
        before[1 << 20] ^= 1;
        spread(List.of(side(1).save("f", before)));
        assertThat(calls).contains(STAGE);
        assertThat(streamedBytes.get()).isLessThan(BYTES);
    }

    @Test
    void senderMakesAnExtraLocalCopyIfAPeerCannotStoreTheFile() throws IOException {
        start(3);
        Files.delete(home.resolve("node3/state/staged"));
        List<Content.File> contents = save(5);
        spread(contents);
        for (Content.File content : contents) {
            assertThat(side(1).store.staged().has(content.digest())).isTrue();
            assertThat(side(2).store.staged().has(content.digest())).isTrue();
        }
    }

    @Test
    void fileIsNotSentToPeersIfItChangedAfterBeingScanned() throws IOException {
        afterPause = Runnable::run;
        start(3);
        List<Content.File> contents = save(3);
        Files.write(home.resolve("node1/folder/f1"), bytes(BYTES));
        spread(List.of(contents.get(0), contents.get(2)));
        assertThatThrownBy(() -> spread(List.of(contents.get(1)))).hasMessageMatching(".* on only \\d of 3 nodes.*");
        assertThat(holders(contents.get(1))).isZero();
    }

    @Test
    void senderStopsWaitingForAPeerThatHasTimedOut() throws Exception {
        start(3);
        Content.File content = save(1).getFirst();
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (BatchSender batches = new BatchSender(
                _ -> Side.connect(_ -> released.join()),
                side(1).store,
                Duration.ofMillis(50),
                Transfer.Threads.virtual())) {
            assertThat(batches.send(node(2), content, Optional.empty()).get(30, TimeUnit.SECONDS))
                    .isEqualTo(BatchSender.Arrival.SILENT);
            assertThat(batches.send(node(2), content, Optional.empty()))
                    .isCompletedWithValue(BatchSender.Arrival.SILENT);
        } finally {
            released.complete(null);
        }
    }

    /// The receiver must not report the content as durable until the other transfer has synced it to disk.
    @Test
    void receiverRefusesASecondConcurrentTransferOfTheSameContent() throws Exception {
        start(2);
        Content.File content = save(1).getFirst();
        Map<Digest, CompletableFuture<Void>> underWay =
                new ConcurrentHashMap<>(Map.of(content.digest(), new CompletableFuture<>()));
        BatchReceiver intake = new BatchReceiver(side(2).store, underWay);
        ContentStreams streams = new ContentStreams(
                _ -> Side.connect(_ -> {}),
                side(2).store,
                intake,
                new SendPermits((_, _, _, _) -> new CompletableFuture<>(), System::nanoTime));
        try (BatchSender batches = new BatchSender(
                _ -> Side.connect(streams::serve), side(1).store, Duration.ofSeconds(30), Transfer.Threads.virtual())) {
            assertThat(batches.send(node(2), content, Optional.empty()).get(30, TimeUnit.SECONDS))
                    .isEqualTo(BatchSender.Arrival.REFUSED);
            underWay.clear();
            assertThat(batches.send(node(2), content, Optional.empty()).get(30, TimeUnit.SECONDS))
                    .isEqualTo(BatchSender.Arrival.DURABLE);
            assertThat(underWay).isEmpty();
        }
    }
}
