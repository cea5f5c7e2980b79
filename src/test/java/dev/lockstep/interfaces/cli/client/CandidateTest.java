package dev.lockstep.interfaces.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.sun.net.httpserver.HttpServer;
import dev.lockstep.disk.state.ApiSocket;
import dev.lockstep.disk.state.PodFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests how commands connect to a node on this machine: through its Unix socket if possible, and otherwise over
/// TCP.
@Timeout(value = 1, unit = TimeUnit.MINUTES)
final class CandidateTest {
    @TempDir
    private Path data;

    private Path state;
    private HttpServer byTcp;

    @BeforeEach
    void announce() throws IOException {
        state = Files.createDirectories(data.resolve(".lockstep/node1"));
        byTcp = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        byTcp.createContext("/", exchange -> {
            exchange.sendResponseHeaders(200, 3);
            exchange.getResponseBody().write("tcp".getBytes(StandardCharsets.UTF_8));
            exchange.close();
        });
        byTcp.start();
        Files.writeString(
                state.resolve("api"), "127.0.0.1:" + byTcp.getAddress().getPort());
        Files.writeString(state.resolve("node.pid"), ProcessHandle.current().pid() + "\n");
    }

    @AfterEach
    void stop() {
        byTcp.stop(0);
    }

    private ServerSocketChannel listen() throws IOException {
        ServerSocketChannel node = ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(ApiSocket.in(state)));
        Thread.ofVirtual().start(() -> {
            while (node.isOpen()) {
                try (SocketChannel client = node.accept()) {
                    client.read(ByteBuffer.allocate(1000));
                    client.write(ByteBuffer.wrap(
                            "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nunix".getBytes(StandardCharsets.UTF_8)));
                } catch (IOException closed) {
                    return;
                }
            }
        });
        return node;
    }

    private String whoAnswers() throws IOException {
        List<Candidate> found = Candidate.announced(data);
        assertThat(found).hasSize(1);
        return Objects.requireNonNull(found.getFirst().connect()).get("/").text();
    }

    @Test
    void unixSocketIsPreferredOverTcp() throws IOException {
        try (ServerSocketChannel node = listen()) {
            assertThat(whoAnswers()).isEqualTo("unix");
            assertThat(node.isOpen()).isTrue();
        }
    }

    @Test
    void clientFallsBackToTcpIfSocketIsMissingOrStale() throws IOException {
        assertThat(whoAnswers()).isEqualTo("tcp");
        // Create a stale socket file, like the file that a killed node leaves behind. Do not call accept(),
        // because a thread that blocks in accept() would delay closing the channel.
        ServerSocketChannel.open(StandardProtocolFamily.UNIX)
                .bind(UnixDomainSocketAddress.of(ApiSocket.in(state)))
                .close();

        assertThat(whoAnswers()).isEqualTo("tcp");
    }

    @Test
    void commandInAPodDoesNotFallBackToTcp() throws IOException {
        PodFiles.beside(state).write("with", "127.0.0.1");

        assertThat(Candidate.announced(data).getFirst().connect()).isNull();
        try (ServerSocketChannel _ = listen()) {
            assertThat(whoAnswers()).isEqualTo("unix");
        }
    }

    @Test
    void commandUsesTcpIfAnotherUserOwnsTheUnixSocket() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can change the owner of a file");
        try (ServerSocketChannel node = listen()) {
            assertThat(node.isOpen()).isTrue();
            Files.setAttribute(ApiSocket.in(state), "unix:uid", 65_534);
            assertThat(whoAnswers()).isEqualTo("tcp");
        }
    }

    @Test
    void clientRefusesAPortOwnedByAnotherUser() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can run a process as another user");
        Process stranger = new ProcessBuilder(
                        "setpriv",
                        "--reuid=nobody",
                        "--clear-groups",
                        "perl",
                        "-MIO::Socket::INET",
                        "-e",
                        "$| = 1; $s = IO::Socket::INET->new(Listen => 1, LocalAddr => '127.0.0.1');"
                                + " print $s->sockport, \"\\n\"; <STDIN>")
                .start();
        try {
            String port = stranger.inputReader().readLine();
            Files.writeString(state.resolve("api"), "127.0.0.1:" + port);
            assertThatThrownBy(this::whoAnswers)
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("not root, the service user or you");
        } finally {
            stranger.destroy();
        }
    }
}
