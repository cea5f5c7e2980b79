package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.members.GeneratedKeys;
import dev.lockstep.cluster.stream.PlainStream;
import dev.lockstep.cluster.stream.SecureStream;
import dev.lockstep.cluster.stream.SecureStream.Tls;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests streams with the TLS engines of BoringSSL, and with the JDK engines that older versions use.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StreamEnginesIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /// Message sizes around the size of a TLS record and around the sizes of the buffers.
    private static final int[] SIZES = {1, 16_383, 16_384, 16_385, 16_500, 33_000, 270_000, 1 << 20};

    @TempDir
    private Path home;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private List<NodeKey> keys;
    private List<Member> members;

    private record Ends(Stream calling, Stream called) {}

    @BeforeEach
    void makeKeys() throws Exception {
        keys = GeneratedKeys.in(home, 2);
        members = RatisCluster.members(2, keys);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable one : opened) {
            one.close();
        }
    }

    private StreamEngines engines(int node, boolean isNative) {
        Member self = members.get(node);
        StreamEngines engines =
                new StreamEngines(keys.get(node), new Gate(self, PeerBuild.own(self.node()), true), () -> isNative);
        opened.add(engines);
        return engines;
    }

    private Tls calling(StreamEngines engines) throws IOException {
        return engines.calling(keys.get(1).store().value(), 1);
    }

    private Ends connect(Tls calling, Tls called, SecureStream.Admission admission) throws Exception {
        try (ServerSocketChannel server =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))) {
            PlainStream here = new PlainStream(SocketChannel.open(server.getLocalAddress()), PATIENCE);
            PlainStream there = new PlainStream(server.accept(), PATIENCE);
            Future<Stream> other = inThread(() -> new SecureStream(there, called, admission));
            Ends ends = new Ends(new SecureStream(here, calling, _ -> {}), other.get());
            opened.addAll(List.of(ends.calling(), ends.called()));
            return ends;
        }
    }

    private static <T> Future<T> inThread(Callable<T> task) {
        FutureTask<T> running = new FutureTask<>(task);
        Thread.ofPlatform().daemon().start(running);
        return running;
    }

    private static void requireCarried(Stream from, Stream to) throws Exception {
        for (int size : SIZES) {
            byte[] bytes = new byte[size];
            new Random(size).nextBytes(bytes);
            Future<?> written = inThread(() -> {
                from.write(ByteBuffer.wrap(bytes));
                try (Arena memory = Arena.ofConfined()) {
                    from.write(memory.allocate(size).asByteBuffer().put(bytes).flip());
                }
                return size;
            });
            try (Arena memory = Arena.ofConfined()) {
                for (ByteBuffer target : List.of(memory.allocate(size).asByteBuffer(), ByteBuffer.allocate(size))) {
                    to.read(target);
                    assertThat(target.flip().mismatch(ByteBuffer.wrap(bytes))).isNegative();
                }
            }
            written.get();
        }
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void boringSslAndJdkEnginesInteroperate(boolean isCallingNative, boolean isCalledNative) throws Exception {
        StreamEngines here = engines(0, isCallingNative);
        StreamEngines there = engines(1, isCalledNative);
        for (int i = 0; i < 2; i++) {
            Ends ends = connect(
                    calling(here),
                    there.called(),
                    session -> assertThat(Gate.store(session))
                            .contains(keys.getFirst().store()));

            requireCarried(ends.calling(), ends.called());
            requireCarried(ends.called(), ends.calling());
        }
    }

    @Test
    void boringSslIsUsedByDefault() throws IOException {
        Member self = members.getFirst();
        try (StreamEngines engines =
                new StreamEngines(keys.getFirst(), new Gate(self, PeerBuild.own(self.node()), true))) {
            Tls tls = engines.called();
            tls.release().run();

            assertThat(tls.isNative()).isTrue();
        }
    }

    @Test
    void closingAStreamReleasesTheTlsEngineOnlyAfterPendingWritesEnd() throws Exception {
        Tls called = engines(1, true).called();
        CountDownLatch isWriting = new CountDownLatch(1);
        Semaphore mayGoOn = new Semaphore(0);
        Stream stream = connect(calling(engines(0, true)), called, _ -> {
                    isWriting.countDown();
                    mayGoOn.acquireUninterruptibly();
                })
                .called();
        Future<?> written = inThread(() -> {
            stream.write(ByteBuffer.allocate(1));
            return 1;
        });
        isWriting.await();

        stream.close();
        stream.close();
        assertThat(ReferenceCountUtil.refCnt(called.engine())).isOne();

        mayGoOn.release();
        assertThatThrownBy(written::get).hasCauseInstanceOf(IOException.class);
        assertThat(ReferenceCountUtil.refCnt(called.engine())).isZero();
        assertThatThrownBy(() -> stream.read(ByteBuffer.allocate(1))).isInstanceOf(IOException.class);
    }

    @Test
    void tlsEngineIsReleasedIfTheHandshakeFails() throws IOException {
        Tls calling = engines(0, true).calling(keys.getFirst().store().value(), 1);
        Tls called = engines(1, true).called();

        assertThatThrownBy(() -> connect(calling, called, _ -> {})).isInstanceOf(IOException.class);

        assertThat(ReferenceCountUtil.refCnt(calling.engine())).isZero();
    }

    @Test
    void tlsStreamGetsSmallBuffersIfTooManyStreamsAreOpen() throws Exception {
        StreamEngines engines = engines(1, true);
        Tls first = engines.called();
        for (int i = 1; i < StreamEngines.LARGE_STREAMS_MAX; i++) {
            opened.add(engines.called().release()::run);
        }

        Tls further = engines.called();
        assertThat(further.bufferRecords()).isLessThan(first.bufferRecords());
        Ends ends = connect(calling(engines(0, true)), further, _ -> {});
        requireCarried(ends.calling(), ends.called());
        requireCarried(ends.called(), ends.calling());

        first.release().run();
        Tls next = engines.called();
        opened.add(next.release()::run);
        assertThat(next.bufferRecords()).isEqualTo(first.bufferRecords());
    }
}
