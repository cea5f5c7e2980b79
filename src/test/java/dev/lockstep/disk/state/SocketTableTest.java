package dev.lockstep.disk.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SocketTableTest {
    private static final SocketTable TABLE = new SocketTable(Machine.real());
    /// A socket table without access to /proc, so that the test exercises only the netlink query. The fallback
    /// through /proc is slow on a machine with many connections.
    private static final SocketTable QUERY = new SocketTable(new Machine(Path.of("/nothing"), "UTF-8"));

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1", "127.1.2.3", "::1"})
    void socketOwnerCanBeLookedUpOnlyWhileTheSocketIsOpen(String host) throws Exception {
        int self = (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName(host))) {
            assertThat(TABLE.listener(server.getLocalPort())).hasValue(self);
            Socket client = new Socket(server.getInetAddress(), server.getLocalPort());
            try (Socket accepted = server.accept()) {
                InetSocketAddress peer = (InetSocketAddress) accepted.getRemoteSocketAddress();
                InetSocketAddress local = (InetSocketAddress) accepted.getLocalSocketAddress();
                assertThat(QUERY.userAt(peer, local)).hasValue(self);
                assertThat(TABLE.listedAt(peer, local)).hasValue(self);
                client.close();
                // The kernel reports root as the owner of a closed socket. The lookup must return no user
                // instead.
                assertThat(QUERY.userAt(peer, local)).isEmpty();
                assertThat(TABLE.listedAt(peer, local)).isEmpty();
            }
        }
    }
}
