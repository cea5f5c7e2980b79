package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.io.InputStream;
import java.net.Authenticator;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.Base64;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// Creates a self-signed HTTPS certificate for localhost, and HTTP clients that trust it.
final class WebCertificate {
    private static final char[] PASSWORD = "lockstep".toCharArray();

    private final Path home;
    private final KeyStore keys;

    WebCertificate(Path home) throws IOException, InterruptedException, GeneralSecurityException {
        this.home = home;
        Path file = home.resolve("web.p12");
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        Process made = new ProcessBuilder(
                        (keytool + " -genkeypair -alias web -keyalg EC -groupname secp256r1 -dname CN=localhost"
                                        + " -ext san=dns:localhost,ip:127.0.0.1 -storetype PKCS12 -storepass lockstep -keystore "
                                        + file)
                                .split(" "))
                .inheritIO()
                .start();
        if (made.waitFor() != 0) {
            throw new IOException("keytool failed");
        }
        keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            keys.load(in, PASSWORD);
        }
    }

    /// Writes the certificate and the key to PEM files, and loads the HTTPS configuration from these files.
    HttpsConfig config(Address address) throws GeneralSecurityException, IOException, InvalidConfiguration {
        Path certificate = pem("CERTIFICATE", keys.getCertificate("web").getEncoded());
        return HttpsConfig.of(
                address,
                certificate,
                pem("PRIVATE KEY", keys.getKey("web", PASSWORD).getEncoded()));
    }

    private Path pem(String what, byte[] encoded) throws IOException {
        String text = Base64.getMimeEncoder().encodeToString(encoded);
        return Files.writeString(
                home.resolve(what + ".pem"),
                "-----BEGIN " + what + "-----\n" + text + "\n-----END " + what + "-----\n");
    }

    HttpClient client() throws GeneralSecurityException, IOException {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry("web", keys.getCertificate("web"));
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        // With an authenticator, the client rejects a 401 response that has no WWW-Authenticate header.
        Authenticator asked = new Authenticator() {};
        return HttpClient.newBuilder().sslContext(context).authenticator(asked).build();
    }
}
