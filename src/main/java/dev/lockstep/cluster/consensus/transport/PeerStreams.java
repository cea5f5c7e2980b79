package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.consensus.PeerCalls.Refused;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.stream.PlainStream;
import dev.lockstep.cluster.stream.SecureStream;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Opens and accepts separate connections for raw bytes between members, on the same port as the gRPC calls. A
/// raw connection needs half as much CPU time as gRPC calls for the same data. A connection begins with
/// [SharedPort#MARK], which the other side echoes. A TLS handshake follows, with the same keys as for calls,
/// unless the cluster has no keys. In that case, [PeerUsers] checks both ends. Thread-safe.
public final class PeerStreams implements AutoCloseable {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);
    /// The maximum number of incoming streams. Further ones are closed, and those peers fall back to gRPC calls.
    private static final int ACCEPTED_MAX = 64;
    private static final Logger log = LoggerFactory.getLogger(PeerStreams.class);

    private final Gate gate;
    private final AddressBook book;
    private final LongConsumer sent;
    private final @Nullable StreamEngines tls;
    private final PeerUsers users = new PeerUsers();
    private final NioEventLoopGroup accepting = group("peer-accept", 1);
    private final NioEventLoopGroup calls = group("peer-call", 0);
    private final Semaphore permits = new Semaphore(ACCEPTED_MAX);
    private final Set<Stream> accepted = ConcurrentHashMap.newKeySet();
    private volatile Service service = Stream::close;

    /// Serves a stream that another member has opened. The service runs on its own thread, and may block. The
    /// stream is closed afterwards.
    @FunctionalInterface
    public interface Service {
        /// @throws IOException if the peer closes the stream or it breaks
        void serve(Stream stream) throws IOException;
    }

    /// @param tls creates the TLS engines, or is null in a cluster without keys
    /// @param sent receives the size of each write to a stream
    PeerStreams(Gate gate, AddressBook book, @Nullable StreamEngines tls, LongConsumer sent) {
        this.sent = sent;
        this.gate = gate;
        this.book = book;
        this.tls = tls;
    }

    private static NioEventLoopGroup group(String name, int threads) {
        return new NioEventLoopGroup(threads, new DefaultThreadFactory(name, true));
    }

    NettyServerBuilder shareOn(NettyServerBuilder builder) {
        return builder.channelFactory(() -> new SharedPort(this::accept, this::isAdmitted))
                .bossEventLoopGroup(accepting)
                .workerEventLoopGroup(calls);
    }

    /// Decides about a new connection for calls or for a stream. With keys, the TLS handshake decides instead.
    private boolean isAdmitted(SocketChannel socket) {
        try {
            if (tls == null) {
                users.requireTrustedCaller(socket);
            }
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /// Sets the service for incoming streams. Until this method is called, incoming streams are closed
    /// immediately.
    public void serve(Service theService) {
        service = theService;
    }

    private void accept(SocketChannel socket) {
        PlainStream plain = new PlainStream(socket, SILENCE_MAX, sent);
        if (!permits.tryAcquire()) {
            plain.close();
            return;
        }
        // This is a platform thread, because copying from a file to a socket on a virtual thread would block
        // other virtual threads.
        Thread.ofPlatform().daemon().name("peer-stream").start(() -> {
            accepted.add(plain);
            try (plain) {
                socket.configureBlocking(true);
                plain.write(ByteBuffer.wrap(new byte[] {SharedPort.MARK}));
                try (Stream stream = tls == null ? plain : secured(plain, tls, socket.getRemoteAddress())) {
                    service.serve(stream);
                }
            } catch (IOException broken) {
                log.atDebug().addKeyValue("cause", broken.toString()).log("a stream ended");
            } finally {
                accepted.remove(plain);
                permits.release();
            }
        });
    }

    private Stream secured(PlainStream plain, StreamEngines engines, SocketAddress from) throws IOException {
        String host =
                from instanceof InetSocketAddress remote ? remote.getAddress().getHostAddress() : "";
        return new SecureStream(plain, engines.called(), session -> {
            Caller caller = new Caller(Gate.store(session), host);
            try {
                gate.requireAllowed(caller, "a stream");
            } catch (Refused stranger) {
                throw gate.refused(caller, stranger);
            }
        });
    }

    /// Opens a stream to a member. This method blocks.
    ///
    /// @throws IOException if the stream cannot be opened, in which case gRPC calls may still reach the member
    public Stream open(Target peer) throws IOException {
        Address address = peer.store().flatMap(book::address).orElse(peer.address());
        SocketChannel socket = SocketChannel.open();
        PlainStream plain = new PlainStream(socket, SILENCE_MAX, sent);
        boolean isOpen = false;
        try {
            socket.socket()
                    .connect(
                            new InetSocketAddress(address.host(), address.port()),
                            Math.toIntExact(CONNECT_TIMEOUT.toMillis()));
            greet(new PlainStream(socket, CONNECT_TIMEOUT));
            if (tls == null) {
                users.requireTrustedListener(
                        (InetSocketAddress) socket.getRemoteAddress(), (InetSocketAddress) socket.getLocalAddress());
            }
            Stream stream = tls == null ? plain : new SecureStream(plain, engine(tls, peer), _ -> {});
            isOpen = true;
            return stream;
        } finally {
            if (!isOpen) {
                plain.close();
            }
        }
    }

    private static void greet(PlainStream plain) throws IOException {
        ByteBuffer mark = ByteBuffer.wrap(new byte[] {SharedPort.MARK});
        plain.write(mark);
        plain.read(mark.clear());
        if (mark.get(0) != SharedPort.MARK) {
            throw new IOException("the peer does not accept streams");
        }
    }

    private static SecureStream.Tls engine(StreamEngines engines, Target peer) throws IOException {
        StoreId store = peer.store()
                .orElseThrow(() -> new IOException("a stream can be opened only to a member with a known key"));
        return engines.calling(store.value(), peer.address().port());
    }

    @Override
    public void close() {
        accepted.forEach(Stream::close);
        if (tls != null) {
            tls.close();
        }
        var _ = accepting.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        var _ = calls.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}
