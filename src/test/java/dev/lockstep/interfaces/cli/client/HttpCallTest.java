package dev.lockstep.interfaces.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Address;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how the client reads various valid and invalid HTTP responses, which a fake server sends over a Unix
/// socket.
@Timeout(value = 1, unit = TimeUnit.MINUTES)
final class HttpCallTest {
    @TempDir
    private Path home;

    private Path socket;
    private ServerSocketChannel node;

    @BeforeEach
    void listen() throws IOException {
        socket = home.resolve("api.sock");
        node = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    /// Responds to one request with the given text, and then closes the connection.
    ///
    /// @return the text of the request that was received
    private CompletableFuture<String> answer(String text) {
        return CompletableFuture.supplyAsync(() -> {
            try (SocketChannel client = node.accept()) {
                StringBuilder request = new StringBuilder();
                while (request.indexOf("\r\n\r\n") < 0) {
                    ByteBuffer some = ByteBuffer.allocate(1000);
                    client.read(some);
                    request.append(StandardCharsets.UTF_8.decode(some.flip()));
                }
                client.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
                return request.toString();
            } catch (IOException failed) {
                throw new IllegalStateException(failed);
            }
        });
    }

    private ApiClient client() {
        return ApiClient.at(socket, new Address("127.0.0.1", 9001));
    }

    @Test
    void contentLengthHeaderDeterminesWhereTheBodyEnds() throws Exception {
        CompletableFuture<String> request = answer("HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\nfourrest");
        assertThat(client().get("/v1/status").text()).isEqualTo("four");
        assertThat(request.get()).startsWith("GET /v1/status HTTP/1.1\r\nHost: localhost\r\n");
    }

    /// Callers retry after a timeout. If an interrupt were reported as a timeout, an interrupted caller would
    /// retry forever.
    @Test
    void interruptIsNotReportedAsATimeout() {
        Thread.currentThread().interrupt();
        try {
            assertThatThrownBy(() -> client().get("/v1/status"))
                    .isInstanceOf(IOException.class)
                    .isNotInstanceOf(SocketTimeoutException.class);
        } finally {
            boolean _ = Thread.interrupted();
        }
    }

    @Test
    void chunkedBodyIsReassembled() throws Exception {
        CompletableFuture<String> request = answer(
                "HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nfour\r\nB;x=y\r\n and eleven\r\n0\r\n\r\n");
        assertThat(client().get("/").refusal())
                .returns(404, ApiClient.Refused::statusCode)
                .returns("four and eleven", ApiClient.Refused::body);
        assertThat(request.get()).startsWith("GET ");
    }

    @Test
    void bodyIsReadUntilTheConnectionClosesIfContentLengthIsMissing() throws Exception {
        CompletableFuture<String> request = answer("HTTP/1.1 200 OK\r\n\r\nall of it");
        assertThat(client().get("/").text()).isEqualTo("all of it");
        assertThat(request.get()).startsWith("GET ");
    }

    @Test
    void postSendsContentLengthAndIfMatchHeaders() throws Exception {
        CompletableFuture<String> request = answer("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
        client().restore("/v1/restore/a", "12-0", Duration.ofSeconds(1));
        assertThat(request.get())
                .startsWith("POST ")
                .contains("\r\nIf-Match: \"12-0\"\r\n", "\r\nContent-Length: 22\r\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "HTTP/1.1 200 OK\r\nContent-Le",
                "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nfour",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nfour\r\n",
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nfour\r\n",
                "HTTP/1.1 200 OK\r\nContent-Length: five\r\n\r\nfour",
                "+OK POP3 ready\r\n\r\n",
                "garbage\r\n",
            })
    void truncatedOrMalformedResponseIsAnError(String text) throws Exception {
        CompletableFuture<String> request = answer(text);
        assertThatThrownBy(() -> client().get("/")).isInstanceOf(IOException.class);
        assertThat(request.get()).startsWith("GET ");
    }
}
