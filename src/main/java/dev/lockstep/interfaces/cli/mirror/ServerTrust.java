package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.SavedText;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Decides which servers a mirror trusts. A certificate is accepted if it has one of the given fingerprints, or
/// if a trusted certificate authority has issued it for the server's name. Thread-safe.
final class ServerTrust implements X509TrustManager {
    private final Set<String> fingerprints = new HashSet<>();
    private final X509TrustManager authorities;
    private final SSLSocketFactory sockets;

    /// @param authorityFile the PEM certificates of the trusted authorities; null for those of the Java runtime
    ServerTrust(List<String> given, @Nullable Path authorityFile) throws IOException {
        for (String text : given) {
            String hash = text.replaceFirst("(?i)^.*=|^sha256:", "")
                    .replace(":", "")
                    .strip()
                    .toLowerCase(Locale.ROOT);
            if (!hash.matches("[0-9a-f]{64}")) {
                throw new IllegalArgumentException(
                        "--fingerprint needs the 64 hexadecimal digits that `lockstep access add --path` prints, not "
                                + text);
            }
            fingerprints.add(hash);
        }
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(authorityFile == null ? null : read(authorityFile));
            authorities = (X509TrustManager) factory.getTrustManagers()[0];
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {this}, null);
            sockets = context.getSocketFactory();
        } catch (GeneralSecurityException unusable) {
            throw new IOException("the trusted certificates cannot be used: " + unusable.getMessage(), unusable);
        }
    }

    private static KeyStore read(Path file) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        byte[] pem = String.join(
                        "\n", SavedText.of(Bytes.wrap(Files.readAllBytes(file))).lines())
                .getBytes(StandardCharsets.UTF_8);
        for (Certificate one :
                CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem))) {
            store.setCertificateEntry(fingerprint(one), one);
        }
        return store;
    }

    void applyTo(HttpsURLConnection connection) {
        connection.setSSLSocketFactory(sockets);
        // The verifier is asked only if the certificate is not valid for the server's name.
        connection.setHostnameVerifier((_, session) -> {
            try {
                return fingerprints.contains(fingerprint(session.getPeerCertificates()[0]));
            } catch (SSLPeerUnverifiedException | CertificateException unknown) {
                return false;
            }
        });
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        String fingerprint = fingerprint(chain[0]);
        try {
            if (!fingerprints.contains(fingerprint)) {
                authorities.checkServerTrusted(chain, type);
            }
        } catch (CertificateException untrusted) {
            throw new CertificateException(
                    "its certificate is not trusted; if the certificate on the server has this SHA-256 fingerprint, add --fingerprint "
                            + fingerprint,
                    untrusted);
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("a mirror accepts no connections");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }

    private static String fingerprint(Certificate certificate) throws CertificateException {
        return HexFormat.of().formatHex(Digest.digester().digest(certificate.getEncoded()));
    }
}
