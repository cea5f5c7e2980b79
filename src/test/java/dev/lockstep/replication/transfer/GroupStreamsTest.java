package dev.lockstep.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.Verified;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests fetching groups of small files over streams, and the fallback to calls.
@Timeout(60)
final class GroupStreamsTest {
    private static final NodeId HERE = new NodeId("here");
    private static final NodeId THERE = new NodeId("there");

    private final Random random = new Random(7);
    private final AtomicLong nowNanos = new AtomicLong();
    private final Queue<Runnable> timers = new ConcurrentLinkedQueue<>();
    private final AtomicInteger streams = new AtomicInteger();
    private final AtomicInteger calls = new AtomicInteger();
    private final CompletableFuture<Void> streamEnded = new CompletableFuture<>();
    private Side here;
    private Side there;
    private Transfer source;
    private Transfer target;
    private Side.Service service;

    @BeforeEach
    void open(@TempDir Path home) throws IOException {
        here = new Side(home.resolve("here"));
        there = new Side(home.resolve("there"));
        source = transfer(THERE, there);
        target = transfer(HERE, here);
        service = source::serve;
    }

    @AfterEach
    void close() throws IOException {
        target.close();
        source.close();
        here.close();
        there.close();
    }

    @Test
    void groupsShareOneStream() throws IOException {
        assertArrives(files(PeerContents.TOGETHER_MAX, PeerContents.TOGETHER_BYTES_MAX / PeerContents.TOGETHER_MAX));
        assertArrives(files(3, 50_000));

        assertThat(streams).hasValue(1);
        assertThat(calls).hasValue(0);
    }

    @Test
    void smallGroupOpensNoStream() throws IOException {
        assertArrives(files(3, 100));

        assertThat(streams).hasValue(0);
    }

    @Test
    void contentThatThePeerLacksIsLeftOut() throws IOException {
        List<Content.File> files = files(3, 50_000);
        there.store.staged().drop(files.get(1).digest());

        assertThat(fetch(files))
                .containsOnlyKeys(files.getFirst().digest(), files.getLast().digest());
        assertThat(calls).hasValue(0);
    }

    @Test
    void singleFileUsesAStreamOnlyIfOneIsOpen() throws IOException {
        List<Content.File> singles = files(2, 200_000);
        target.fetch(singles.getFirst(), Optional.empty()).join();
        assertThat(streams).hasValue(0);
        assertArrives(files(3, 50_000));
        calls.set(0);

        target.fetch(singles.getLast(), Optional.empty()).join();

        assertThat(Verified.isWhole(here.store, singles.getLast())).isTrue();
        assertThat(calls).hasValue(0);
    }

    /// Release 1.2 reads a digest, fails to find that content, and closes the stream.
    @Test
    void peerThatClosesTheStreamIsCalledFromThenOn() throws IOException {
        service = stream -> {
            ByteBuffer digest = ByteBuffer.allocate(33);
            stream.read(digest);
            ContentCalls.openRequested(there.store, new Digest(Bytes.wrap(digest.array())))
                    .close();
        };

        assertArrives(files(3, 50_000));
        assertArrives(files(3, 50_000));

        assertThat(streams).hasValue(1);
        assertThat(calls).hasValue(2);
        assertThat(target.streamFallbacks()).isEqualTo(2);
    }

    @Test
    void invalidAnswerIsReplacedByACall() throws IOException {
        service = stream -> {
            stream.write(ByteBuffer.allocate(8).putInt(4).putInt(1 << 30).flip());
            readForever(stream);
        };

        assertArrives(files(3, 50_000));
    }

    @Test
    void silentStreamIsGivenUp() throws IOException {
        service = stream -> {
            stream.read(ByteBuffer.allocate(1));
            pass(Duration.ofSeconds(5));
            readForever(stream);
        };

        assertArrives(files(3, 50_000));
        assertThat(calls).hasValue(1);
    }

    @Test
    void idleStreamIsClosed() throws IOException {
        assertArrives(files(3, 50_000));

        pass(Duration.ofSeconds(5));

        streamEnded.join();
        assertArrives(files(3, 50_000));
        assertThat(streams).hasValue(2);
        assertThat(calls).hasValue(0);
        assertThat(target.streamFallbacks()).isZero();
    }

    private static void readForever(Stream stream) throws IOException {
        stream.read(ByteBuffer.allocate(1 << 20));
    }

    private void pass(Duration time) {
        nowNanos.addAndGet(time.toNanos());
        for (int left = timers.size(); left > 0; left--) {
            timers.remove().run();
        }
    }

    private List<Content.File> files(int count, int sizeBytes) throws IOException {
        List<Content.File> files = new ArrayList<>();
        while (files.size() < count) {
            byte[] content = new byte[sizeBytes];
            random.nextBytes(content);
            files.add(new Content.File(Digest.of(Bytes.wrap(content)), sizeBytes));
            there.store.stage(files.getLast().digest(), Bytes.wrap(content));
        }
        return files;
    }

    private Map<Digest, Bytes> fetch(List<Content.File> files) {
        return target.fetchTogether(files, Map.of()).join();
    }

    private void assertArrives(List<Content.File> files) {
        assertThat(fetch(files).values())
                .map(bytes -> new Content.File(Digest.of(bytes), bytes.size()))
                .containsExactlyInAnyOrderElementsOf(files);
    }

    private Transfer transfer(NodeId self, Side side) {
        PeerLink link = (_, method, request, _) -> {
            calls.incrementAndGet();
            return Io.orElse(
                    () -> CompletableFuture.completedFuture(source.serve(method, request)),
                    CompletableFuture.failedFuture(new IOException("refused")));
        };
        Transfer.Threads usual = Transfer.Threads.virtual();
        return new Transfer(
                self,
                new Transfer.Reach(() -> List.of(HERE, THERE), Optional::empty, link, new NetworkLinks(nowNanos::get)),
                Optional.of(_ -> connect()),
                side.store,
                new Transfer.Threads(
                        usual.workers(),
                        timers::add,
                        usual.stop(),
                        usual.senders(),
                        usual.senderIdleMax(),
                        nowNanos::get));
    }

    private Stream connect() throws IOException {
        streams.incrementAndGet();
        return Side.connect(stream -> {
            try {
                service.serve(stream);
            } finally {
                streamEnded.complete(null);
            }
        });
    }
}
