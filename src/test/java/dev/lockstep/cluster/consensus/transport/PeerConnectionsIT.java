package dev.lockstep.cluster.consensus.transport;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.apache.ratis.thirdparty.io.netty.util.internal.ThreadExecutorMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests how the peer port keeps and closes connections. Ratis sends entries and heartbeats on separate connections, so
/// it does not notice if only the one for the entries stops working.
final class PeerConnectionsIT {
    /// The first bytes of an HTTP/2 client: the preface and an empty SETTINGS frame.
    private static final byte[] GREETING = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(US_ASCII);

    private static final int PING = 6;

    private Member self;
    private InetSocketAddress address;

    @BeforeEach
    void chooseAddress() throws IOException {
        self = RatisCluster.members(1, List.of()).getFirst();
        address = new InetSocketAddress(self.address().host(), self.address().port());
    }

    /// A firewall silently drops a connection that carries nothing for some minutes.
    @Test
    void idleConnectionCarriesPings() throws Exception {
        try (PeerPort port = new PeerPort(self, null, new AddressBook());
                Socket leader = new Socket()) {
            port.listen();
            leader.connect(address);
            leader.setSoTimeout(Math.toIntExact(TimeUnit.MINUTES.toMillis(2)));
            leader.getOutputStream().write(GREETING);
            DataInputStream frames = new DataInputStream(leader.getInputStream());

            assertThatNoException().isThrownBy(() -> skipToFrame(PING, frames));
        }
    }

    /// An HTTP/2 frame has three bytes for the length of its payload, one for its type, and five more in its header.
    private static void skipToFrame(int type, DataInputStream frames) throws IOException {
        for (int start = frames.readInt(); (start & 0xff) != type; start = frames.readInt()) {
            frames.skipNBytes(5 + (start >>> 8));
        }
    }

    /// A starting node stops its first gRPC server, and Ratis takes over the port. If the leader stayed connected to
    /// the first server, all its log entries would be refused.
    @Test
    void connectionThatArrivesWhileTheServerStopsIsClosed() throws Exception {
        PausedSetUp setUp = new PausedSetUp();
        try (PeerPort port = new PeerPort(self, null, new AddressBook());
                Socket leader = new Socket()) {
            Server server = port.serveOn(NettyServerBuilder.forAddress(address).protocolNegotiator(setUp))
                    .build()
                    .start();
            leader.connect(address);
            leader.getOutputStream().write(GREETING);
            setUp.begun.get(1, TimeUnit.MINUTES);

            server.shutdownNow();
            setUp.stopRequested.complete(null);

            assertThat(server.awaitTermination(1, TimeUnit.MINUTES))
                    .as("the server has no connection left")
                    .isTrue();
        }
    }

    /// Pauses the set-up of a connection until the stopping server has told its connections to close.
    private static final class PausedSetUp implements ProtocolNegotiator {
        private final ProtocolNegotiator plain = InternalProtocolNegotiators.serverPlaintext();
        private final CompletableFuture<Void> begun = new CompletableFuture<>();
        private final CompletableFuture<Void> stopRequested = new CompletableFuture<>();
        private final CompletableFuture<Void> toldToClose = new CompletableFuture<>();

        @Override
        public AsciiString scheme() {
            return plain.scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
            begun.complete(null);
            toldToClose.join();
            return plain.newHandler(handler);
        }

        /// gRPC calls this method just before it tells the connections to close, in the same task of an event loop.
        @Override
        public void close() {
            stopRequested.join();
            ThreadExecutorMap.currentExecutor().execute(() -> toldToClose.complete(null));
        }
    }
}
