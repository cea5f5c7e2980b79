package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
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
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/// Loads the certificate authorities that a mirror trusts.
final class Authorities {
    /// The bundles of Debian, Fedora and Red Hat (two paths), SUSE and Alpine.
    private static final List<String> BUNDLES = List.of(
            "etc/ssl/certs/ca-certificates.crt",
            "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
            "etc/pki/tls/certs/ca-bundle.crt",
            "etc/ssl/ca-bundle.pem",
            "etc/ssl/cert.pem");

    private static final Pattern PEM = Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");

    private Authorities() {}

    static X509TrustManager inFile(Path file) throws IOException, GeneralSecurityException {
        Collection<? extends Certificate> all = parse(text(file));
        if (all.isEmpty()) {
            throw new CertificateException(file + " contains no certificate");
        }
        return trusting(all);
    }

    /// Returns the authorities of the operating system, with OpenSSL's variables, and those of the Java runtime.
    static X509TrustManager ofSystem() throws IOException, GeneralSecurityException {
        return ofSystem(Path.of("/"), System.getenv());
    }

    /// @param root the directory below which the system's bundle is searched
    static X509TrustManager ofSystem(Path root, Map<String, String> environment)
            throws IOException, GeneralSecurityException {
        List<Path> files = new ArrayList<>();
        Stream.concat(
                        Stream.ofNullable(environment.get("SSL_CERT_FILE")).map(Path::of),
                        BUNDLES.stream().map(root::resolve))
                .filter(Files::isRegularFile)
                .limit(1)
                .forEach(files::add);
        for (String directory : environment.getOrDefault("SSL_CERT_DIR", "").split(":")) {
            if (!directory.isEmpty() && Files.isDirectory(Path.of(directory))) {
                try (Stream<Path> all = Files.list(Path.of(directory))) {
                    all.filter(Files::isRegularFile).filter(Files::isReadable).forEach(files::add);
                }
            }
        }
        Set<Certificate> all = new HashSet<>(List.of(manager(null).getAcceptedIssuers()));
        for (Path file : files) {
            for (Matcher one = PEM.matcher(text(file)); one.find(); ) {
                try {
                    all.addAll(parse(one.group()));
                } catch (CertificateException unsupported) {
                    // One certificate that Java cannot read must not disable the others.
                }
            }
        }
        return trusting(all);
    }

    private static String text(Path file) throws IOException {
        return String.join(
                "\n", SavedText.of(Bytes.wrap(Files.readAllBytes(file))).lines());
    }

    private static Collection<? extends Certificate> parse(String pem) throws CertificateException {
        return CertificateFactory.getInstance("X.509")
                .generateCertificates(new ByteArrayInputStream(pem.getBytes(StandardCharsets.UTF_8)));
    }

    private static X509TrustManager trusting(Collection<? extends Certificate> all)
            throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        for (Certificate one : all) {
            store.setCertificateEntry(Integer.toString(store.size()), one);
        }
        return manager(store);
    }

    private static X509TrustManager manager(@Nullable KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return (X509TrustManager) factory.getTrustManagers()[0];
    }
}
