package dev.lockstep.disk.state;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The Unix socket of a node's API. Commands try the socket before the TCP port, because any local user could
/// bind the port while the node is down. Only the node's user and root can write to the socket's directory.
public final class ApiSocket {
    private static final String SERVICE_DIRECTORY = "/run/lockstep";
    /// The socket path that the packaged systemd service uses. All users may connect to this socket. systemd
    /// creates its directory (`RuntimeDirectory=`).
    public static final Path OF_SERVICE = Path.of(SERVICE_DIRECTORY, "api");

    /// `sockaddr_un` holds 108 bytes (unix(7)), of which the JDK uses at most 106.
    private static final int PATH_BYTES_MAX = 106;

    private ApiSocket() {}

    /// Returns the socket path for a node that does not run as the packaged systemd service. Only the node's user
    /// and root can connect to this socket.
    public static Path in(Path state) {
        return state.resolve("api.sock");
    }

    /// Chooses the path to listen on, and removes a stale socket that a killed node has left there.
    ///
    /// @param state the state directory, which the caller has locked
    /// @param isFirst whether this is the first node in this process, which runs one node per folder
    /// @return null if the path is too long for a socket, or a running node uses it
    public static @Nullable Path free(Path state, boolean isFirst) throws IOException {
        boolean isService = isFirst && SERVICE_DIRECTORY.equals(System.getenv("RUNTIME_DIRECTORY"));
        Path socket = isService ? OF_SERVICE : in(state);
        if (socket.toString().getBytes(StandardCharsets.UTF_8).length > PATH_BYTES_MAX || isInUse(socket)) {
            return null;
        }
        Files.deleteIfExists(socket);
        return socket;
    }

    private static boolean isInUse(Path socket) {
        try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return probe.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }
}
