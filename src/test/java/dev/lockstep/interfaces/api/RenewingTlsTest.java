package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.SavedForm;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import javax.net.ssl.SSLException;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

final class RenewingTlsTest {
    private static final Address ANY = new Address("127.0.0.1", 0);

    @TempDir
    private Path home;

    private WebCertificate made(String name) throws Exception {
        WebCertificate made = new WebCertificate(Files.createDirectory(home.resolve(name)));
        made.config(ANY);
        return made;
    }

    /// Replaces one symlink atomically. ACME clients renew the certificate and the key in this way, one after the
    /// other.
    private void show(String file, String from) throws IOException {
        Path link =
                Files.createSymbolicLink(home.resolve("new"), home.resolve(from).resolve(file));
        Files.move(link, home.resolve(file), StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.ATOMIC_MOVE);
    }

    @Test
    void renewedCertificateIsNotUsedUntilTheMatchingKeyExists() throws Exception {
        WebCertificate first = made("first");
        WebCertificate second = made("second");
        show("CERTIFICATE.pem", "first");
        show("PRIVATE KEY.pem", "first");
        HttpsConfig config = HttpsConfig.of(ANY, home.resolve("CERTIFICATE.pem"), home.resolve("PRIVATE KEY.pem"));
        ListAppender<ILoggingEvent> told = new ListAppender<>();
        told.start();
        Logger log = (Logger) LoggerFactory.getLogger(RenewingTls.class);
        log.addAppender(told);
        Server server = new Server();
        try (ServerConnector connector = new ServerConnector(
                server,
                1,
                1,
                AbstractConnectionFactory.getFactories(new RenewingTls(config), new HttpConnectionFactory()))) {
            connector.setHost(ANY.host());
            server.addConnector(connector);
            server.start();
            URI page = URI.create("https://localhost:" + connector.getLocalPort() + "/");

            assertThat(answers(first, page)).isTrue();
            show("CERTIFICATE.pem", "second");
            assertThat(answers(first, page))
                    .as("the old certificate is used until the new key exists")
                    .isTrue();
            assertThat(answers(first, page)).isTrue();
            assertThat(told.list).as("the problem is logged once").hasSize(1);
            show("PRIVATE KEY.pem", "second");
            assertThat(answers(second, page))
                    .as("the renewed certificate is used")
                    .isTrue();
            assertThat(answers(first, page)).isFalse();

            Path file = home.resolve("second/CERTIFICATE.pem");
            String whole = Files.readString(file);
            Files.writeString(file, whole.substring(0, whole.length() / 2));
            assertThat(answers(second, page))
                    .as("a half-written certificate file is ignored")
                    .isTrue();
            Files.delete(file);
            assertThat(answers(second, page))
                    .as("a missing certificate file is ignored")
                    .isTrue();
        } finally {
            log.detachAppender(told);
            server.stop();
        }
    }

    /// The files are checked for every new connection, and loading a key is expensive.
    @Test
    void unchangedFilesAreNotLoadedAgain() throws Exception {
        HttpsConfig config = made("first").config(ANY);

        assertThat(config.renewed().keys()).isSameAs(config.keys());
    }

    private static boolean answers(WebCertificate trusted, URI page) throws Exception {
        try (HttpClient client = trusted.client()) {
            return client.send(HttpRequest.newBuilder(page).build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode()
                    == 404;
        } catch (SSLException untrusted) {
            return false;
        }
    }

    @Test
    void certificateAndKeyFilesMayUseDifferentTextEncodings() throws Exception {
        HttpsConfig clean = made("clean").config(ANY);
        for (SavedForm form : SavedForm.values()) {
            Path certificate = Files.write(home.resolve("certificate"), form.of(Files.readString(clean.certificate())));
            Path key = Files.write(home.resolve("key"), form.of(Files.readString(clean.key())));
            assertThat(HttpsConfig.of(ANY, certificate, key).isSame(clean))
                    .as("%s", form)
                    .isTrue();
        }
    }
}
