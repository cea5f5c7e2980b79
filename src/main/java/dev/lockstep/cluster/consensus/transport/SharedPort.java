package dev.lockstep.cluster.consensus.transport;

import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOutboundBuffer;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;

/// The server socket of gRPC, which hands over connections that begin with [#MARK]. TLS begins with the byte 22
/// and HTTP/2 with a `P`. The caller sends only the mark and waits for an answer, so no bytes after the mark are
/// read here.
final class SharedPort extends NioServerSocketChannel {
    static final byte MARK = 'L';

    private final Consumer<SocketChannel> marked;

    /// @param marked receives the connections that began with the mark, in non-blocking mode; called on a gRPC
    ///     thread
    SharedPort(Consumer<SocketChannel> marked) {
        this.marked = marked;
    }

    @Override
    protected int doReadMessages(List<Object> accepted) throws Exception {
        SocketChannel socket = javaChannel().accept();
        if (socket == null) {
            return 0;
        }
        accepted.add(new Connection(this, socket, marked));
        return 1;
    }

    /// The port is free only once the selector has released the socket, and the next server listens on the port
    /// at once. This socket is the only one of its selector.
    @Override
    protected void doClose() throws Exception {
        Selector selector = isRegistered() ? selectionKey().selector() : null;
        super.doClose();
        if (selector != null) {
            selector.selectNow();
        }
    }

    /// Used only by the thread of its event loop.
    private static final class Connection extends NioSocketChannel {
        private final Consumer<SocketChannel> marked;
        /// Whether the first bytes were not the mark, so that the connection belongs to gRPC.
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
            isKnown = true;
            eventLoop().execute(() -> unsafe().flush());
            return size;
        }

        /// Holds back the settings that an HTTP/2 server sends at once, until the first bytes of the other side
        /// have arrived.
        @Override
        protected void doWrite(ChannelOutboundBuffer pending) throws Exception {
            if (isKnown) {
                super.doWrite(pending);
            }
        }

        /// Ends the connection for gRPC and leaves the socket open.
        private void release() {
            isReleased = true;
            unsafe().close(voidPromise());
            hand();
        }

        /// Waits until the selector has released the socket, which happens when it selects the next time.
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
