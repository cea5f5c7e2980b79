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

/// Mutual TLS 1.3 between nodes, without a certificate authority: each side proves that it has its key. The
/// calling side accepts only the key of the store that it calls; the TLS engine has the store id as the name of
/// its peer, or [Target#ANYBODY]. The called side accepts any key, and [Gate] checks at every message whether the key
/// belongs to a member, because a connection may outlive the membership of the node that opened it.
public final class PeerTls {
    private static final String ALIAS = "node";
    static final String PROTOCOL = "TLSv1.3";

    private PeerTls() {}

    /// @param gate logs a warning if a node answers in place of another
    public static GrpcTlsConfig of(NodeKey key, Gate gate) {
        return GrpcTlsConfig.newBuilder()
                .setKeyManager(new OneKey(key))
                .setTrustManager(new NamedKey(gate))
                .setMutualTls(true)
                .setProtocols(PROTOCOL)
                .setSslProvider(SslProvider.JDK)
                .build();
    }

    /// The same configuration for the TLS classes of the JDK.
    static SSLContext context(NodeKey key, Gate gate) {
        try {
            SSLContext context = SSLContext.getInstance(PROTOCOL);
            context.init(new KeyManager[] {new OneKey(key)}, new TrustManager[] {new NamedKey(gate)}, null);
            return context;
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("every Java runtime has " + PROTOCOL, missing);
        }
    }

    static KeyManager keys(NodeKey key) {
        return new OneKey(key);
    }

    static TrustManager trust(Gate gate) {
        return new NamedKey(gate);
    }

    /// Always presents the only key of this node.
    private static final class OneKey extends X509ExtendedKeyManager {
        private final NodeKey key;

        private OneKey(NodeKey key) {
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

    /// Compares the key of the called node with the expected store. The TLS handshake itself has proven that the
    /// other side has the private key.
    private static final class NamedKey extends X509ExtendedTrustManager {
        private final Gate gate;

        private NamedKey(Gate gate) {
            this.gate = gate;
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
                throws CertificateException {
            StoreId found = NodeKey.storeOf(chain[0].getPublicKey());
            boolean isAnybodyAsked = Target.ANYBODY.value().equals(engine.getPeerHost());
            if (!isAnybodyAsked && !found.value().equals(engine.getPeerHost())) {
                throw new CertificateException(gate.refused(
                        "node with key " + found,
                        "it answers at the address of the one with key " + engine.getPeerHost()));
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
            throw new CertificateException("nobody is named whose key could be expected");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
