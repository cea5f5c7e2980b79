package dev.lockstep.interfaces.api.request;

import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.SocketTable;
import dev.lockstep.interfaces.node.checks.FolderAccess;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import jdk.net.ExtendedSocketOptions;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionMetaData;

/// Identifies the local user of each connection to the loopback address or the Unix socket. This class asks the
/// kernel for the user as soon as the connection is accepted. A later query would be unsafe, because the client
/// could close the connection and another user could reuse its port. Thread-safe.
///
/// A Kubernetes pod shares the machine's loopback address with all pods that use the host network. Each of those
/// pods chooses its own user, so every caller on that address counts as `nobody`.
public final class Callers implements Connection.Listener {
    private static final String CALLER = "dev.lockstep.caller";
    private static final int NOBODY = 65_534;
    private static final Executor ASKING =
            task -> Thread.ofVirtual().name("caller").start(task);

    private final SocketTable sockets = new SocketTable(Machine.real());
    private final FolderAccess access;
    private final boolean isInPod;

    private record Caller(CompletableFuture<OptionalInt> user) {}

    public Callers(FolderAccess access, boolean isInPod) {
        this.access = access;
        this.isInPod = isInPod;
    }

    @Override
    public void onOpened(Connection connection) {
        if (connection instanceof ConnectionMetaData accepted
                && connection.getEndPoint() instanceof SocketChannelEndPoint end) {
            accepted.setAttribute(
                    CALLER, new Caller(CompletableFuture.supplyAsync(() -> user(end.getChannel()), ASKING)));
        }
    }

    private OptionalInt user(SocketChannel channel) {
        try {
            if (channel.getRemoteAddress() instanceof InetSocketAddress peer
                    && channel.getLocalAddress() instanceof InetSocketAddress local) {
                return isInPod ? OptionalInt.of(NOBODY) : sockets.userAt(peer, local);
            }
            return access.id(
                    channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user());
        } catch (IOException closed) {
            return OptionalInt.empty();
        }
    }

    /// Returns the id of the local user who sent the request, or empty if the user is unknown.
    OptionalInt user(HttpServletRequest request) {
        return ServletContextRequest.getServletContextRequest(request)
                                .getConnectionMetaData()
                                .getAttribute(CALLER)
                        instanceof Caller caller
                ? caller.user().join()
                : OptionalInt.empty();
    }
}
