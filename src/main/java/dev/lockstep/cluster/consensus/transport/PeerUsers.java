package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.cluster.consensus.PeerCalls.Refused;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.SocketTable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.OptionalInt;

/// Authenticates the peers of a node without keys. Such peers run on the same machine, so the kernel knows which
/// user has the other end of a connection. A peer can read and write every file, so only root and the user of this
/// process are accepted. Thread-safe.
final class PeerUsers {
    private final Machine machine = Machine.real();
    private final SocketTable sockets = new SocketTable(machine);
    private final RefusalLog refusals = new RefusalLog();

    /// Checks the process that has opened a connection to this node.
    ///
    /// @throws Refused if the process belongs to another user, or has already closed the connection
    void requireTrustedCaller(SocketChannel accepted) throws IOException {
        InetSocketAddress peer = (InetSocketAddress) accepted.getRemoteAddress();
        // The caller's port is left out, because it is different in each attempt.
        require(
                peer,
                (InetSocketAddress) accepted.getLocalAddress(),
                peer.getAddress().getHostAddress());
    }

    /// Checks the process that this node has connected to. Call this after that process has sent its first bytes,
    /// because a connection belongs to no process until it has been accepted.
    ///
    /// @throws Refused if the process belongs to another user, or has already closed the connection
    void requireTrustedListener(InetSocketAddress peer, InetSocketAddress local) throws IOException {
        require(peer, local, peer.getAddress().getHostAddress() + ":" + peer.getPort());
    }

    private void require(InetSocketAddress peer, InetSocketAddress local, String who) throws IOException {
        OptionalInt user = sockets.userAt(peer, local);
        if (user.isEmpty()) {
            // This is not logged, because it is what a port check or a stopping peer looks like.
            throw new Refused("the kernel reports no user for the other end of the connection");
        }
        if (!machine.isSelfOrRoot(user.getAsInt())) {
            String why = "the process belongs to user " + Integer.toUnsignedString(user.getAsInt())
                    + ", but a node without keys accepts only peers of its own user or root";
            refusals.refused(who, why);
            throw new Refused(why);
        }
    }
}
