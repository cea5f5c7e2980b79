package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Address;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.link.RateLimit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A TCP proxy that is the only route to one node. While the cable is cut, the proxy silently drops all traffic,
/// but keeps the connections open. Thread-safe.
public final class Cable implements AutoCloseable {
    private final ServerSocket end;
    private final Address node;
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    /// The number of cuts and repairs so far. The number is odd while the cable is cut.
    private final AtomicInteger changes = new AtomicInteger();
    private final AtomicInteger lost = new AtomicInteger();
    private volatile boolean losesAnswers;
    private final RateLimit towardsNode = new NetworkLinks(System::nanoTime).sending();
    private final AtomicLong carriedBytes = new AtomicLong();

    Cable(Address node) throws IOException {
        this.node = node;
        this.end = new ServerSocket(0, 50, InetAddress.getByName(node.host()));
        Thread.ofVirtual().name("cable").start(this::accept);
    }

    /// Returns the address at which other nodes reach the node through this cable.
    Address address() {
        return new Address(node.host(), end.getLocalPort());
    }

    public void cut() {
        lost.set(0);
        changes.incrementAndGet();
    }

    /// Lets new connections work again. Connections from before the repair stay dead.
    public void repair() {
        changes.incrementAndGet();
    }

    /// Drops all bytes that the node sends, until [#reset] is called.
    void loseAnswers() {
        losesAnswers = true;
    }

    /// Closes all connections, so that both ends see the disconnect.
    void reset() {
        sockets.forEach(Cable::close);
        losesAnswers = false;
    }

    /// Limits the combined rate of all connections towards the node.
    void limit(int bytesPerSecond) {
        towardsNode.set(bytesPerSecond);
    }

    /// Returns the number of bytes that were sent towards the node.
    long carriedBytes() {
        return carriedBytes.get();
    }

    /// Returns the number of connections that were opened and ignored since the cable was cut.
    int lostConnections() {
        return lost.get();
    }

    private void accept() {
        while (!end.isClosed()) {
            try {
                Socket caller = end.accept();
                sockets.add(caller);
                int made = changes.get();
                if (made % 2 == 1) {
                    lost.incrementAndGet();
                } else {
                    Thread.ofVirtual().start(() -> connect(caller, made));
                }
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void connect(Socket caller, int made) {
        try {
            Socket called = new Socket(node.host(), node.port());
            sockets.add(called);
            Thread.ofVirtual().start(() -> carry(called, caller, made));
            carry(caller, called, made);
        } catch (IOException refused) {
            close(caller);
        }
    }

    private void carry(Socket from, Socket to, int made) {
        byte[] bytes = new byte[1 << 16];
        int size = 0;
        while (size >= 0) {
            try {
                size = from.getInputStream().read(bytes, 0, towardsNode.isSet() ? 1400 : bytes.length);
                if (size > 0 && to.getPort() == node.port()) {
                    carriedBytes.addAndGet(size);
                    LockSupport.parkNanos(towardsNode.take(size).toNanos());
                }
                if (changes.get() != made) {
                    return;
                }
                boolean isLost = losesAnswers && from.getPort() == node.port();
                to.getOutputStream().write(bytes, 0, isLost ? 0 : Math.max(0, size));
            } catch (IOException ended) {
                size = -1;
            }
        }
        close(from);
        close(to);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException gone) {
            throw new UncheckedIOException(gone);
        }
    }

    @Override
    public void close() throws IOException {
        end.close();
        sockets.forEach(Cable::close);
    }
}
