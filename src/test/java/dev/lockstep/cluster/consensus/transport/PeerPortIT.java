package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the results and errors that a node gets when it calls another node.
final class PeerPortIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /// The nodes of a cluster start one after the other. The first node's calls fail until the next node listens,
    /// and must succeed soon afterwards.
    @RepeatedTest(20)
    void nodeIsReachableAsSoonAsThePortIsOpen() throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        Member late = members.get(1);
        try (PeerPort caller = new PeerPort(members.getFirst(), null, new AddressBook());
                PeerPort called = new PeerPort(late, null, new AddressBook())) {
            called.trust(_ -> true);
            called.serve("echo", (_, _, request) -> request);
            assertThatThrownBy(() -> ask(caller, late))
                    .isInstanceOf(IOException.class)
                    .matches(failure ->
                            Causes.find(failure, PeerCalls.Ended.class).isPresent())
                    .hasMessage(late.address() + ": Connection refused");

            called.listen();
            // One retry is allowed, because the next call may still see the failure of the first connection
            // attempt. With its default settings, gRPC would fail all calls for a whole second.
            try {
                assertThat(ask(caller, late)).isEqualTo(Bytes.utf8("hello"));
            } catch (IOException withTheFirst) {
                assertThat(ask(caller, late)).isEqualTo(Bytes.utf8("hello"));
            }
        }
    }

    @Test
    void unresponsiveNodeProducesAReadableTimeoutError() throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        CountDownLatch end = new CountDownLatch(1);
        try (PeerPort caller = new PeerPort(members.getFirst(), null, new AddressBook());
                PeerPort called = new PeerPort(members.getLast(), null, new AddressBook())) {
            called.trust(_ -> true);
            called.serve("silent", (_, _, request) -> {
                try {
                    end.await();
                } catch (InterruptedException closed) {
                    Thread.currentThread().interrupt();
                }
                return request;
            });
            called.listen();
            Target target = Target.of(members.getLast());
            assertThatThrownBy(() ->
                            Futures.await(caller.call(target, "silent", Bytes.EMPTY, Duration.ofMillis(100)), PATIENCE))
                    .hasMessage(members.getLast().address() + ": no answer in time");
        } finally {
            end.countDown();
        }
    }

    /// A joining node listens on the port, closes it, and then starts as a member on the same port.
    @Test
    void closedPortCanBeReusedImmediately() throws Exception {
        Member self = RatisCluster.members(1, List.of()).getFirst();
        for (int i = 0; i < 100; i++) {
            port(self, PeerBuild.own(self.node())).close();
            try (ServerSocket next = new ServerSocket()) {
                next.bind(new InetSocketAddress(
                        self.address().host(), self.address().port()));
                assertThat(next.isBound()).isTrue();
            }
        }
    }

    @Test
    void versionMismatchErrorSaysWhichNodeToUpgrade() throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        Member older = members.getFirst();
        Member newer = members.getLast();
        String why = "node1 runs Lockstep 1.2.0, which cannot work with 3.0 on node2: upgrade node1";
        try (PeerPort old = port(older, new PeerBuild(1, 1, "node1", "1.2.0"));
                PeerPort current = port(newer, new PeerBuild(3, 2, "node2", "3.0"))) {
            assertThatThrownBy(() -> ask(old, newer)).hasMessageContaining(why);
            assertThatThrownBy(() -> ask(current, older)).hasMessageContaining(why);
            assertThat(current.misfits()).containsExactly(why);
            assertThat(old.misfits()).containsExactly(why);
        }
        try (PeerPort upgraded = port(older, new PeerBuild(2, 1, "node1", "2.0"));
                PeerPort current = port(newer, new PeerBuild(3, 2, "node2", "3.0"))) {
            assertThat(ask(upgraded, newer)).isEqualTo(Bytes.utf8("hello"));
            assertThat(ask(current, older)).isEqualTo(Bytes.utf8("hello"));
            assertThat(current.misfits()).isEmpty();
        }
    }

    @Test
    void errorCarriesItsOwnCodeWhateverItsTextSays() throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        Member peer = members.getLast();
        try (PeerPort caller = new PeerPort(members.getFirst(), null, new AddressBook());
                PeerPort called = port(peer, PeerBuild.own(peer.node()))) {
            CodedException clone = new CodedException(ErrorCode.CLONE, "reworded", "[::1]:8001");
            called.serve("echo", (_, _, _) -> {
                throw clone;
            });
            assertThatThrownBy(() -> ask(caller, peer))
                    .hasMessage(peer.address() + ": reworded")
                    .rootCause()
                    .extracting("code", "detail")
                    .containsExactly(ErrorCode.CLONE, "[::1]:8001");

            called.serve("echo", (_, _, _) -> {
                throw new IOException("a third node reports a clone", clone);
            });
            assertThatThrownBy(() -> ask(caller, peer))
                    .extracting(ErrorCode::of)
                    .isEqualTo(ErrorCode.OTHER);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.1.0-SNAPSHOT", "1.0.0", "1.1.0"})
    void peerBefore12IsRefusedWithBothWaysToUpgrade(String version) throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        Member newer = members.getLast();
        String why = "node1 runs Lockstep " + version + ", which cannot work with " + Build.VERSION
                + " on node2: upgrade all servers to 1.2 first, or stop all servers before you upgrade them";
        try (PeerPort current = port(newer, PeerBuild.own(newer.node()))) {
            try (PeerPort old = port(members.getFirst(), new PeerBuild(1, 1, "node1", version))) {
                assertThatThrownBy(() -> ask(old, newer)).hasMessageContaining(why);
                assertThat(current.misfits()).containsExactly(why);
            }
            try (PeerPort upgraded = port(members.getFirst(), new PeerBuild(1, 1, "node1", "1.2.0"))) {
                assertThat(ask(upgraded, newer)).isEqualTo(Bytes.utf8("hello"));
                assertThat(current.misfits()).isEmpty();
            }
        }
    }

    @Test
    void callerWithoutAVersionIsRefused() {
        assertThat(PeerBuild.own(new NodeId("node2")).misfit(PeerBuild.of(new Metadata(), "10.0.0.1")))
                .get(InstanceOfAssertFactories.STRING)
                .startsWith("10.0.0.1 runs Lockstep before 1.0, which cannot work with");
    }

    private static PeerPort port(Member self, PeerBuild build) throws IOException {
        PeerPort port =
                new PeerPort(self, self.address(), build, null, new AddressBook(), new NetworkLinks(System::nanoTime));
        port.serve("echo", (_, _, request) -> request);
        port.listen();
        return port;
    }

    private static Bytes ask(PeerPort caller, Member called) throws IOException, InterruptedException {
        return Futures.await(caller.call(Target.of(called), "echo", Bytes.utf8("hello"), PATIENCE), PATIENCE);
    }
}
