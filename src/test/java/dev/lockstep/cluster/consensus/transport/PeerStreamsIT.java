package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.members.GeneratedKeys;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/// Tests the raw byte streams that share a port with the gRPC calls.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class PeerStreamsIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int BYTES = 3_000_001;

    @TempDir
    private Path home;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rawByteStreamsAndGrpcCallsShareOnePort(boolean hasKeys) throws Exception {
        List<NodeKey> keys = hasKeys ? GeneratedKeys.in(home, 2) : List.of();
        List<Member> members = RatisCluster.members(2, keys);
        try (PeerPort here = port(members.get(0), hasKeys ? keys.get(0) : null);
                PeerPort there = port(members.get(1), hasKeys ? keys.get(1) : null)) {
            there.trust(_ -> true);
            assertThat(ask(here, members.get(1))).isEqualTo(Bytes.utf8("hello"));
            byte[] sent = new byte[BYTES];
            new Random(1).nextBytes(sent);
            for (int i = 0; i < 3; i++) {
                try (Stream stream = here.streams().open(Target.of(members.get(1)))) {
                    assertThat(echo(stream, sent)).isEqualTo(sent);
                    assertThat(echo(stream, new byte[] {1})).containsExactly(1);
                }
            }
            assertThat(ask(here, members.get(1))).isEqualTo(Bytes.utf8("hello"));
        }
    }

    @Test
    void removedMemberReceivesNoMoreDataOnAnOpenStream() throws Exception {
        List<NodeKey> keys = GeneratedKeys.in(home, 2);
        List<Member> members = RatisCluster.members(2, keys);
        AtomicBoolean isMember = new AtomicBoolean(true);
        try (PeerPort here = port(members.get(0), keys.get(0));
                PeerPort there = port(members.get(1), keys.get(1))) {
            there.trust(_ -> isMember.get());
            try (Stream stream = here.streams().open(Target.of(members.get(1)))) {
                assertThat(echo(stream, new byte[] {1})).containsExactly(1);
                isMember.set(false);
                assertThatThrownBy(() -> echo(stream, new byte[] {2})).hasMessageContaining("closed the connection");
            }
        }
    }

    @Test
    void streamIsRefusedIfTheWrongNodeAnswers() throws Exception {
        List<NodeKey> keys = GeneratedKeys.in(home, 3);
        List<Member> members = RatisCluster.members(3, keys);
        try (PeerPort here = port(members.get(0), keys.get(0));
                PeerPort _ = port(members.get(1), keys.get(1))) {
            Member elsewhere = new Member(
                    members.get(2).node(),
                    members.get(2).store(),
                    members.get(1).address());
            assertThatThrownBy(() -> here.streams().open(Target.of(elsewhere)))
                    .hasStackTraceContaining(
                            "the wrong node answers at the address of the node with key " + elsewhere.store());
        }
    }

    /// After a key renewal, the same node answers at the address of its old key.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wrongNodeCausesAWarningOnlyAtTheAddressOfAMember(boolean isMember) throws Exception {
        List<NodeKey> keys = GeneratedKeys.in(home, 3);
        List<Member> members = RatisCluster.members(3, keys);
        Member meant = new Member(
                members.get(2).node(), members.get(2).store(), members.get(1).address());
        Logger gate = (Logger) LoggerFactory.getLogger(RefusalLog.class);
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        gate.addAppender(warnings);
        try (PeerPort here = port(members.get(0), keys.get(0));
                PeerPort _ = port(members.get(1), keys.get(1))) {
            here.trust(_ -> isMember);

            assertThatThrownBy(() -> here.streams().open(Target.of(meant))).hasStackTraceContaining("the wrong node");

            assertThat(warnings.list.stream()
                            .anyMatch(warning -> String.valueOf(warning.getKeyValuePairs())
                                    .contains(meant.store().value())))
                    .isEqualTo(isMember);
        } finally {
            gate.detachAppender(warnings);
        }
    }

    /// A connection that uses another protocol is passed to gRPC, which closes it.
    @Test
    void peerRpcsSucceedDespiteInvalidOrIdleConnections() throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        try (PeerPort here = port(members.get(0), null);
                PeerPort _ = port(members.get(1), null)) {
            Address address = members.get(1).address();
            try (Socket junk = new Socket(address.host(), address.port());
                    Socket silent = new Socket(address.host(), address.port())) {
                junk.getOutputStream().write("LET ME IN\r\n\r\n".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
                assertThat(junk.getInputStream().readAllBytes()).isNotEmpty();
                assertThat(ask(here, members.get(1))).isEqualTo(Bytes.utf8("hello"));
                assertThat(silent.isConnected()).isTrue();
            }
        }
    }

    private static PeerPort port(Member self, @Nullable NodeKey key) throws IOException {
        PeerPort port = new PeerPort(self, key, new AddressBook());
        port.trust(_ -> true);
        port.serve("echo", (_, _, request) -> request);
        port.streams().serve(PeerStreamsIT::answer);
        port.listen();
        return port;
    }

    /// Echoes each length-prefixed message, without the length.
    private static void answer(Stream stream) throws IOException {
        while (true) {
            ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);
            stream.read(length);
            ByteBuffer bytes = ByteBuffer.allocate(length.getInt(0));
            stream.read(bytes);
            stream.write(bytes.flip());
        }
    }

    private static byte[] echo(Stream stream, byte[] bytes) throws IOException {
        stream.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.length));
        stream.write(ByteBuffer.wrap(bytes));
        ByteBuffer back = ByteBuffer.allocate(bytes.length);
        stream.read(back);
        return back.array();
    }

    private static Bytes ask(PeerPort caller, Member called) throws IOException, InterruptedException {
        return Futures.await(caller.call(Target.of(called), "echo", Bytes.utf8("hello"), PATIENCE), PATIENCE);
    }
}
