package dev.lockstep.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.link.CongestionWindow;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests transfers between nodes at several sites. Nodes whose names start with the same letter are at the same
/// site.
final class SitesTest {
    private static final int BYTES = 2_000_000;
    private static final Executor CALLS = work -> Thread.ofVirtual().start(work);

    @TempDir
    private Path home;

    private final Random random = new Random(7);
    private final List<NodeId> nodes = new ArrayList<>();
    private final Map<NodeId, Side> sides = new LinkedHashMap<>();
    private final Map<NodeId, Transfer> transfers = new LinkedHashMap<>();
    private final AtomicLong farBytes = new AtomicLong();
    private final Set<String> silent = ConcurrentHashMap.newKeySet();

    private void start(String... names) throws IOException {
        Stream.of(names).map(NodeId::new).forEach(nodes::add);
        for (NodeId self : nodes) {
            NetworkLinks lines = new NetworkLinks(System::nanoTime);
            nodes.forEach(peer -> lines.to(peer).measured(Duration.ofMillis(isFar(self, peer) ? 30 : 1)));
            sides.put(self, new Side(home.resolve(self.value())));
            PeerLink link = (peer, method, request, _) -> call(self, peer, method, request);
            Transfer.Reach reach = new Transfer.Reach(() -> nodes, Optional::empty, link, lines);
            transfers.put(
                    self,
                    new Transfer(self, reach, Optional.empty(), side(self.value()).store, Transfer.Threads.virtual()));
        }
    }

    @AfterEach
    void close() throws IOException {
        transfers.values().forEach(Transfer::close);
        for (Side side : sides.values()) {
            side.close();
        }
    }

    private static boolean isFar(NodeId one, NodeId other) {
        return one.value().charAt(0) != other.value().charAt(0);
    }

    private CompletableFuture<Bytes> call(NodeId self, NodeId peer, String method, Bytes request) {
        if (silent.contains(peer.value())) {
            return new CompletableFuture<>();
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        Bytes answer = transfer(peer.value()).serve(method, request);
                        farBytes.addAndGet(isFar(self, peer) ? answer.size() : 0);
                        return answer;
                    } catch (IOException refused) {
                        throw new UncheckedIOException(refused);
                    }
                },
                CALLS);
    }

    private Side side(String node) {
        return Objects.requireNonNull(sides.get(new NodeId(node)));
    }

    private Transfer transfer(String node) {
        return Objects.requireNonNull(transfers.get(new NodeId(node)));
    }

    private Content.File saveAndSpread(String node) throws IOException {
        byte[] bytes = new byte[BYTES];
        random.nextBytes(bytes);
        Content.File content = side(node).save("video", bytes);
        assertThat(transfer(node).makeDurable(content)).succeedsWithin(Duration.ofSeconds(30));
        return content;
    }

    private void fetchConcurrently(Content.File content, String... names) throws IOException {
        List<CompletableFuture<Void>> fetches = Stream.of(names)
                .map(node -> transfer(node).fetch(content, Optional.empty()))
                .toList();
        assertThat(fetches).allSatisfy(fetch -> assertThat(fetch).succeedsWithin(Duration.ofSeconds(30)));
        for (String node : names) {
            assertThat(side(node).store.staged().syncIfPresent(content.digest()))
                    .as(node)
                    .isTrue();
        }
    }

    private void assertCrossedOnce() {
        assertThat(farBytes.get()).isBetween((long) BYTES, BYTES * 101L / 100);
    }

    @Test
    void fileCrossesTheWanOnlyOnce() throws IOException {
        start("branch", "office1", "office2");

        fetchConcurrently(saveAndSpread("branch"), "office1", "office2");

        assertCrossedOnce();
    }

    @Test
    void fileCrossesTheWanOnceToReachAMajorityOfNodes() throws IOException {
        start("branch", "office1", "office2", "office3", "office4");

        Content.File _ = saveAndSpread("branch");

        assertCrossedOnce();
    }

    @Test
    void quorumWriteAvoidsTheWanIfTheMajorityIsLocal() throws IOException {
        start("branch1", "branch2", "office1", "office2", "office3");

        Content.File content = saveAndSpread("office1");
        assertThat(farBytes).hasValue(0);
        fetchConcurrently(content, "branch2", "branch1");

        assertCrossedOnce();
    }

    @Test
    void unresponsiveServerDoesNotBlockTheWriteQuorum() throws IOException {
        start("office1", "office2", "office3");
        silent.add("office3");

        Content.File content = saveAndSpread("office1");

        assertThat(side("office1").store.staged().syncIfPresent(content.digest()))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"office3", "branch"})
    void downloadContinuesFromAnotherPeerIfTheFirstPeerDoesNotRespond(String returning) throws IOException {
        start("office1", "office2", returning);
        silent.add(returning);
        Content.File content = saveAndSpread("office1");
        silent.clear();
        silent.add("office1");

        fetchConcurrently(content, returning);
    }

    @Test
    void smallFileOvertakesALargeFileInTheDownloadQueue() {
        NetworkLinks lines = new NetworkLinks(() -> 0);
        CongestionWindow window = lines.to(new NodeId("far")).contents();
        FetchQueue queue = new FetchQueue(window, lines.receiving());
        List<String> started = new ArrayList<>();
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        Function<String, Supplier<CompletableFuture<Bytes>>> call = name -> () -> {
            started.add(name);
            return answer;
        };

        FetchQueue.Ticket first = queue.add(queue.rank(BYTES), window.bytes(), call.apply("video 1"));
        FetchQueue.Ticket _ = queue.add(queue.rank(BYTES), window.bytes(), call.apply("video 2"));
        FetchQueue.Ticket _ = queue.add(queue.rank(40_000), 40_000, call.apply("letter"));
        assertThat(started).containsExactly("video 1");
        answer.complete(Bytes.EMPTY);
        first.close();

        assertThat(started).containsExactly("video 1", "letter", "video 2");
    }
}
