package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Digest;
import dev.lockstep.interfaces.api.request.CertificateNames;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Decides which servers a mirror trusts. A certificate is accepted if it has one of the given fingerprints, or
/// if a trusted certificate authority has issued it for the name of any of the mirror's servers. Thread-safe.
final class ServerTrust implements X509TrustManager {
    private final Set<String> fingerprints = new HashSet<>();
    private final @Nullable Path authorityFile;
    private final SSLSocketFactory sockets;
    /// Null until the system's authorities are needed, because loading them takes a while.
    private volatile @Nullable X509TrustManager authorities;

    /// @param authorityFile the PEM certificates of the trusted authorities; null for those of the system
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
        this.authorityFile = authorityFile;
        try {
            authorities = authorityFile == null ? null : Authorities.inFile(authorityFile);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {this}, null);
            sockets = context.getSocketFactory();
        } catch (GeneralSecurityException unusable) {
            throw new IOException("the trusted certificates cannot be used: " + unusable.getMessage(), unusable);
        }
    }

    void applyTo(HttpsURLConnection connection, List<URI> servers) {
        connection.setSSLSocketFactory(sockets);
        // The verifier is asked only if the certificate is not valid for the server's name.
        connection.setHostnameVerifier((_, session) -> {
            try {
                X509Certificate shown = (X509Certificate) session.getPeerCertificates()[0];
                return fingerprints.contains(fingerprint(shown))
                        || servers.stream()
                                .flatMap(server -> Stream.ofNullable(server.getHost()))
                                .anyMatch(CertificateNames.of(shown)::covers);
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
                requireAuthority(chain, type);
            }
        } catch (GeneralSecurityException | IOException untrusted) {
            throw new CertificateException(
                    "its certificate is not trusted; if the certificate on the server has this SHA-256 fingerprint, add --fingerprint "
                            + fingerprint,
                    untrusted);
        }
    }

    /// The authorities are read again before a certificate is refused, because they may have been replaced.
    private void requireAuthority(X509Certificate[] chain, String type) throws GeneralSecurityException, IOException {
        X509TrustManager known = authorities;
        try {
            if (known != null) {
                known.checkServerTrusted(chain, type);
                return;
            }
        } catch (CertificateException refused) {
            // The second check reports the reason.
        }
        known = authorityFile == null ? Authorities.ofSystem() : Authorities.inFile(authorityFile);
        authorities = known;
        known.checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("a mirror accepts no connections");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        X509TrustManager known = authorities;
        return known == null ? new X509Certificate[0] : known.getAcceptedIssuers();
    }

    private static String fingerprint(Certificate certificate) throws CertificateException {
        return HexFormat.of().formatHex(Digest.digester().digest(certificate.getEncoded()));
    }
}
