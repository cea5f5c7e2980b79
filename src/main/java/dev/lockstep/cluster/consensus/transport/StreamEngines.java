package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.stream.SecureStream.Tls;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.ratis.thirdparty.io.netty.buffer.UnpooledByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslSessionContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.apache.ratis.thirdparty.io.netty.internal.tcnative.SSL;
import org.apache.ratis.thirdparty.io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/// Creates the TLS engines for raw byte streams. This class prefers the engines of BoringSSL, which is bundled
/// with Ratis. BoringSSL is fast without JIT warm-up, and works on direct buffers without copying. The library is
/// loaded when the first stream is opened. If loading fails, for example because the temporary directory is
/// mounted `noexec`, the engines of the JDK are used. Thread-safe.
final class StreamEngines implements AutoCloseable {
    /// The maximum number of simultaneous streams with large buffers, which take 0.5 MB per stream. Further
    /// streams get 80 KB.
    static final int LARGE_STREAMS_MAX = 16;

    private static final int LARGE_BUFFER_RECORDS = 16;
    private static final int SMALL_BUFFER_RECORDS = 2;

    private final NodeKey key;
    private final Gate gate;
    private final BooleanSupplier isNative;
    private final SSLContext ofJdk;
    private final Semaphore largeStreams = new Semaphore(LARGE_STREAMS_MAX);
    private @Nullable Contexts contexts;
    private boolean isClosed;

    private record Contexts(SslContext calling, SslContext called) {}

    private static final class Library {
        static final boolean IS_LOADED = load();

        private static boolean load() {
            if (!OpenSsl.isAvailable()) {
                LoggerFactory.getLogger(StreamEngines.class)
                        .atInfo()
                        .log("BoringSSL cannot be loaded, so large files take more processor time; set"
                                + " -Djava.io.tmpdir in LOCKSTEP_JAVA_OPTS to a directory that is not mounted noexec");
            }
            return OpenSsl.isAvailable();
        }
    }

    StreamEngines(NodeKey key, Gate gate) {
        this(key, gate, () -> Library.IS_LOADED);
    }

    /// @param isNative whether to use BoringSSL
    StreamEngines(NodeKey key, Gate gate, BooleanSupplier isNative) {
        this.key = key;
        this.gate = gate;
        this.isNative = isNative;
        this.ofJdk = PeerTls.context(key, gate);
    }

    /// Creates the server-side TLS engine for a stream that another node has opened.
    synchronized Tls called() throws IOException {
        if (isNative.getAsBoolean()) {
            SSLEngine engine = contexts().called().newEngine(UnpooledByteBufAllocator.DEFAULT);
            // Session tickets are disabled, because a resumed session would skip the check of the peer's key.
            SSL.setOptions(((ReferenceCountedOpenSslEngine) engine).sslPointer(), SSL.SSL_OP_NO_TICKET);
            return withBuffers(engine);
        }
        SSLEngine engine = ofJdk.createSSLEngine();
        engine.setUseClientMode(false);
        engine.setNeedClientAuth(true);
        return withBuffers(engine);
    }

    /// @param store the id of the called node's state directory. The id is a digest of the key that the node has
    ///     to present
    synchronized Tls calling(String store, int port) throws IOException {
        if (isNative.getAsBoolean()) {
            return withBuffers(contexts().calling().newEngine(UnpooledByteBufAllocator.DEFAULT, store, port));
        }
        SSLEngine engine = ofJdk.createSSLEngine(store, port);
        engine.setUseClientMode(true);
        return withBuffers(engine);
    }

    private Tls withBuffers(SSLEngine engine) {
        boolean isLarge = largeStreams.tryAcquire();
        return new Tls(engine, isNative.getAsBoolean(), isLarge ? LARGE_BUFFER_RECORDS : SMALL_BUFFER_RECORDS, () -> {
            ReferenceCountUtil.release(engine);
            if (isLarge) {
                largeStreams.release();
            }
        });
    }

    private Contexts contexts() throws IOException {
        if (isClosed) {
            throw new IOException("the node is stopping");
        }
        if (contexts == null) {
            // Host name verification is disabled, because the trust manager compares keys instead.
            contexts = new Contexts(
                    build(SslContextBuilder.forClient()
                            .keyManager(new PeerTls.OneKey(key))
                            .endpointIdentificationAlgorithm(null)),
                    build(SslContextBuilder.forServer(new PeerTls.OneKey(key)).clientAuth(ClientAuth.REQUIRE)));
        }
        return contexts;
    }

    private SslContext build(SslContextBuilder builder) throws SSLException {
        SslContext context = builder.sslProvider(SslProvider.OPENSSL_REFCNT)
                .protocols(PeerTls.PROTOCOL)
                .trustManager(new PeerTls.NamedKey(gate))
                .build();
        ((OpenSslSessionContext) context.sessionContext()).setSessionCacheEnabled(false);
        return context;
    }

    /// Releases the TLS contexts. A context that an engine still uses is freed only when that engine is released.
    @Override
    public synchronized void close() {
        isClosed = true;
        if (contexts != null) {
            ReferenceCountUtil.release(contexts.calling());
            ReferenceCountUtil.release(contexts.called());
            contexts = null;
        }
    }
}
