package dev.lockstep.cluster.consensus.transport;

import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOutboundBuffer;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;

/// The server socket for gRPC. Connections whose first byte is [#MARK] are passed to a separate handler instead
/// of gRPC. This byte is unambiguous, because TLS begins with the byte 22 and HTTP/2 begins with `P`. The caller
/// sends only this byte and then waits for an answer, so this class never consumes any data that belongs to the
/// handler.
final class SharedPort extends NioServerSocketChannel {
    static final byte MARK = 'L';

    private final Consumer<SocketChannel> marked;
    private final Predicate<SocketChannel> isAdmitted;

    /// @param marked receives the connections that began with [#MARK], in non-blocking mode. The consumer is
    ///     called on a gRPC thread
    /// @param isAdmitted decides about each new connection before any byte is read or written
    SharedPort(Consumer<SocketChannel> marked, Predicate<SocketChannel> isAdmitted) {
        this.marked = marked;
        this.isAdmitted = isAdmitted;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws Exception {
        SocketChannel socket = javaChannel().accept();
        if (socket == null) {
            return 0;
        }
        if (!isAdmitted.test(socket)) {
            socket.close();
            return 0;
        }
        accepted.add(new Connection(this, socket, marked));
        return 1;
    }

    /// Closes the socket, and makes the NIO selector release the socket immediately. The port stays in use until
    /// that release, and the next server needs the port right away. No other socket is registered with this
    /// selector.
    @Override
    protected void doClose() throws Exception {
        Selector selector = isRegistered() ? selectionKey().selector() : null;
        super.doClose();
        if (selector != null) {
            selector.selectNow();
        }
    }

    /// An accepted connection. Only the thread of its event loop uses it.
    private static final class Connection extends NioSocketChannel {
        private static final int END_OF_INPUT = -1;

        private final Consumer<SocketChannel> marked;
        /// Whether the connection is known to belong to gRPC, because it did not begin with [#MARK].
        private boolean isKnown;
        private volatile boolean isReleased;

        private Connection(Channel parent, SocketChannel socket, Consumer<SocketChannel> marked) {
            super(parent, socket);
            this.marked = marked;
        }

        @Override
        protected int doReadBytes(ByteBuf target) throws Exception {
            int size = super.doReadBytes(target);
            if (isKnown || size <= 0) {
                return size;
            }
            if (size == 1 && target.getByte(target.writerIndex() - 1) == MARK) {
                eventLoop().execute(this::release);
                return 0;
            }
            // A stopping gRPC server fails to close a connection that it is still setting up. The peer would keep
            // calling that server, and never reach the next one on this port.
            if (!parent().isOpen()) {
                return END_OF_INPUT;
            }
            isKnown = true;
            eventLoop().execute(() -> unsafe().flush());
            return size;
        }

        /// Delays all output until the client's first bytes have arrived. An HTTP/2 server would otherwise send
        /// its SETTINGS frame immediately, even to a client that wants a raw stream.
        @Override
        protected void doWrite(ChannelOutboundBuffer pending) throws Exception {
            if (isKnown) {
                super.doWrite(pending);
            }
        }

        /// Closes the connection from gRPC's point of view, but leaves the socket open.
        private void release() {
            isReleased = true;
            unsafe().close(voidPromise());
            hand();
        }

        /// Passes the socket to the handler for raw streams. This has to wait until the NIO selector has released
        /// the socket during its next select operation.
        private void hand() {
            SocketChannel socket = javaChannel();
            if (socket.isRegistered()) {
                var _ = eventLoop().schedule(this::hand, 1, TimeUnit.MILLISECONDS);
            } else {
                marked.accept(socket);
            }
        }

        @Override
        public boolean isOpen() {
            return !isReleased && super.isOpen();
        }

        @Override
        public boolean isActive() {
            return !isReleased && super.isActive();
        }

        @Override
        protected void doClose() throws Exception {
            if (!isReleased) {
                super.doClose();
            }
        }
    }
}
