package dev.lockstep.disk.state;

import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The Unix socket of a node's API. Commands try it before the TCP port, which any user of the machine can take
/// while the node is down. Only the node's user and root can write to the socket's directory.
public final class ApiSocket {
    private static final String SERVICE_DIRECTORY = "/run/lockstep";
    /// The packaged service's socket, open to all users. systemd creates the directory (`RuntimeDirectory=`).
    public static final Path OF_SERVICE = Path.of(SERVICE_DIRECTORY, "api");

    /// `sockaddr_un` holds 108 bytes (unix(7)), of which the JDK uses at most 106.
    private static final int PATH_BYTES_MAX = 106;

    private ApiSocket() {}

    /// The socket of a node that is not the packaged service, for its own user and root.
    public static Path in(Path state) {
        return state.resolve("api.sock");
    }

    /// Chooses the path to listen on and removes the socket of a killed node.
    ///
    /// @param state state directory, locked by the caller
    /// @param isFirst whether it is the node of the first folder of this process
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
