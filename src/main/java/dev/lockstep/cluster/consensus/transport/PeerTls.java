package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/// Mutual TLS 1.3 between nodes, without a certificate authority: each side proves that it has its private key.
///
/// The calling side accepts only the key of the node that it wants to call. That node's store id (the digest of
/// its key), or [Target#ANYBODY], is passed to the TLS engine as the peer's host name. The called side accepts
/// any key. [Gate] then checks for every message whether the key belongs to a member, because the caller may be
/// removed from the cluster while its connection stays open.
public final class PeerTls {
    private static final String ALIAS = "node";
    static final String PROTOCOL = "TLSv1.3";

    private PeerTls() {}

    /// @param gate logs a warning if the wrong node answers at an address
    public static GrpcTlsConfig of(NodeKey key, Gate gate) {
        return GrpcTlsConfig.newBuilder()
                .setKeyManager(new OneKey(key))
                .setTrustManager(new NamedKey(gate))
                .setMutualTls(true)
                .setProtocols(PROTOCOL)
                .setSslProvider(SslProvider.JDK)
                .build();
    }

    /// Returns the equivalent TLS configuration for the TLS classes of the JDK.
    static SSLContext context(NodeKey key, Gate gate) {
        try {
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(new KeyManager[] {new OneKey(key)}, new TrustManager[] {new NamedKey(gate)}, null);
            return context;
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java runtime does not support " + PROTOCOL, missing);
        }
    }

    /// A key manager that presents this node's single key in every TLS handshake.
    static final class OneKey extends X509ExtendedKeyManager {
        private final NodeKey key;

        OneKey(NodeKey key) {
            this.key = key;
        }

        @Override
        public String[] getClientAliases(String type, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
            return ALIAS;
        }

        @Override
        public String[] getServerAliases(String type, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
            return ALIAS;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return new X509Certificate[] {key.certificate()};
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key.key();
        }
    }

    /// Checks that the called node presents the expected key, by comparing the key's digest (the store id). The
    /// TLS handshake has already proved that the other side has the private key.
    static final class NamedKey extends X509ExtendedTrustManager {
        private final Gate gate;

        NamedKey(Gate gate) {
            this.gate = gate;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            StoreId found = NodeKey.storeOf(chain[0].getPublicKey());
            boolean isAnybodyAsked = Target.ANYBODY.value().equals(engine.getPeerHost());
            if (!isAnybodyAsked && !found.value().equals(engine.getPeerHost())) {
                throw new CertificateException(gate.wrongNode(found, engine.getPeerHost()));
            }
        }

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
                throws CertificateException {
            checkServerTrusted(chain, type);
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
            throw new CertificateException(
                    "the peer's key cannot be verified, because the connection does not specify an expected key");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
