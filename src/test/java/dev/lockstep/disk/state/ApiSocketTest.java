package dev.lockstep.disk.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ApiSocketTest {
    @TempDir
    private Path state;

    private static ServerSocketChannel listen(Path socket) throws IOException {
        return ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
    }

    @Test
    void socketOfARunningNodeIsNotRemoved() throws IOException {
        try (ServerSocketChannel running = listen(ApiSocket.in(state))) {
            assertThat(running.isOpen()).isTrue();
            assertThat(ApiSocket.free(state, true)).isNull();
            assertThat(ApiSocket.in(state)).exists();
        }
    }

    @Test
    void socketOfAKilledNodeIsReplaced() throws IOException {
        listen(ApiSocket.in(state)).close();
        assertThat(ApiSocket.in(state)).exists();
        assertThat(ApiSocket.free(state, true)).isEqualTo(ApiSocket.in(state));
        listen(ApiSocket.in(state)).close();
    }

    @Test
    void unixSocketIsNotUsedIfItsPathWouldBeTooLong() throws IOException {
        Path fits =
                state.resolve("d".repeat(106 - ApiSocket.in(state).toString().length() - 1));
        Files.createDirectory(fits);
        listen(ApiSocket.in(fits)).close();
        assertThat(ApiSocket.free(fits, true)).isEqualTo(ApiSocket.in(fits));
        assertThat(ApiSocket.free(Path.of(fits + "d"), true)).isNull();
    }
}
