package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.disk.state.Machine;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a node without keys exchanges nothing with the processes of other users.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class PeerUsersIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int OTHER_USER = 65_534;
    private static final String REFUSAL = "the process belongs to user " + OTHER_USER;

    /// Begins a raw stream or an HTTP/2 connection, and prints whether the node answers.
    private static final String CALLER = """
            import socket, sys
            peer = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
            try:
                peer.sendall(b"L" if sys.argv[2] == "stream" else b"PRI * HTTP/2.0\\r\\n\\r\\nSM\\r\\n\\r\\n")
                print("answered" if peer.recv(1) else "closed")
            except ConnectionError:
                print("closed")
            """;

    /// Accepts raw streams and HTTP/2 connections, and prints `call` for each call that begins on one of them.
    private static final String LISTENER = """
            import socket, sys, threading
            HEADERS, SETTINGS = 1, bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])
            def serve(peer):
                received = peer.makefile("rb")
                if received.read(1) == b"L":
                    peer.sendall(b"L")
                    received.read()
                    return
                received.read(23)
                peer.sendall(SETTINGS)
                while len(head := received.read(9)) == 9:
                    if head[3] == HEADERS:
                        print("call", flush=True)
                    received.read(int.from_bytes(head[:3], "big"))
            server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
            print("listening", flush=True)
            while True:
                threading.Thread(target=serve, args=[server.accept()[0]]).start()
            """;

    @TempDir
    private Path home;

    @BeforeAll
    static void requireRoot() throws IOException {
        assumeTrue(Machine.real().user() == 0, "only root may work as several users");
    }

    /// A Python script that runs as a given user, with a member's port as its first argument.
    private record Script(Process process, BufferedReader output) implements AutoCloseable {
        static Script start(int user, String text, Member at, String argument) throws IOException {
            String port = Integer.toString(at.address().port());
            Process process = new ProcessBuilder(
                            "setpriv", "--reuid=" + user, "/usr/bin/python3", "-c", text, port, argument)
                    .start();
            return new Script(process, process.inputReader());
        }

        String line() throws IOException {
            return Objects.requireNonNullElse(output.readLine(), "");
        }

        /// Ends the script, and returns the lines that have not been read.
        List<String> rest() {
            process.toHandle().destroyForcibly();
            return output.lines().toList();
        }

        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
        }
    }

    private static Script listen(int user, Member at) throws IOException {
        Script listener = Script.start(user, LISTENER, at, "");
        assertThat(listener.line()).isEqualTo("listening");
        return listener;
    }

    @ParameterizedTest
    @ValueSource(strings = {"stream", "calls"})
    void callerOfAnotherUserGetsNoAnswer(String protocol) throws Exception {
        Member self = RatisCluster.members(1, List.of()).getFirst();
        try (PeerPort port = new PeerPort(self, null, new AddressBook())) {
            port.listen();
            try (Script own = Script.start(0, CALLER, self, protocol);
                    Script other = Script.start(OTHER_USER, CALLER, self, protocol)) {
                assertThat(own.line()).isEqualTo("answered");
                assertThat(other.line()).isEqualTo("closed");
            }
        }
    }

    @Test
    void listenerOfAnotherUserGetsNoCallAndNoStream() throws Exception {
        List<Member> members = RatisCluster.members(2, List.of());
        Target peer = Target.of(members.getLast());
        try (PeerPort port = new PeerPort(members.getFirst(), null, new AddressBook());
                Script listener = listen(OTHER_USER, members.getLast())) {
            assertThatThrownBy(() -> port.streams().open(peer)).hasMessageContaining(REFUSAL);
            assertThatThrownBy(() -> Futures.await(port.call(peer, "echo", Bytes.EMPTY, PATIENCE), PATIENCE))
                    .hasMessageContaining(REFUSAL);
            assertThat(listener.rest()).isEmpty();
        }
    }

    /// Ratis has connections of its own, on which a candidate asks every member for its vote.
    @Test
    void listenerOfAnotherUserGetsNoRaftMessage() throws Exception {
        try (RatisCluster cluster = new RatisCluster(home, 1000)) {
            List<Member> members = cluster.founders();
            try (Script listener = listen(OTHER_USER, members.getLast())) {
                cluster.start(members.get(0));
                cluster.start(members.get(1));
                cluster.proposeUntilCommitted(members.getFirst(), Bytes.utf8("private"));
                assertThat(listener.rest()).isEmpty();
            }
            try (Script own = listen(0, members.getLast())) {
                assertThat(own.line()).isEqualTo("call");
            }
        }
    }
}
