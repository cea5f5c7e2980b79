package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.interfaces.api.HttpsConfig;
import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.ports.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the command that `lockstep access add` prints, for a server whose certificate comes from an authority.
final class MirrorCertificatesIT {
    private static final String OPENSSL = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes ";
    private static final String AUTHORITY = OPENSSL + "-subj /CN=authority -keyout ca.key -out ca.crt; ";
    private static final String ISSUE =
            OPENSSL + "-subj /CN=files.test -keyout web.key -out web.crt -CA ca.crt -CAkey ca.key"
                    + " -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:files.test";

    private final int port = FreePorts.next();

    @TempDir
    private Path home;

    @Test
    void printedCommandSurvivesARenewalAndUsesTheProxyAndTheSystemsAuthorities() throws Exception {
        Shell.in(home, AUTHORITY + ISSUE);
        try (LoneNode node = new LoneNode(
                        home,
                        HttpsConfig.of(
                                new Address("127.0.0.1", port), home.resolve("web.crt"), home.resolve("web.key")));
                ServerSocket proxy = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                ServerSocket socks = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
                ServerSocket secure = listenWithTls()) {
            node.write("signage/a");
            List<String> printed = Launch.command(
                            home, ("access add kiosks --role read --path signage --api " + node.address()).split(" "))
                    .output()
                    .lines()
                    .toList();
            Files.writeString(home.resolve("secret"), printed.getLast());
            String command = printed.get(printed.size() - 2)
                    .replaceFirst(" *lockstep ", "")
                    .replace("/srv/signage", "copy");
            Shell.in(home, ISSUE);

            assertThat(mirror(command, "SSL_CERT_FILE=ca.crt").code()).isZero();
            assertThat(mirror(command.replace("files.test", "other.test"), "SSL_CERT_FILE=ca.crt")
                            .code())
                    .isNotZero();
            assertThat(mirror(command).output()).contains("is not trusted");

            Thread.startVirtualThread(() -> serveProxy(proxy));
            Thread.startVirtualThread(() -> serveProxy(secure));
            Thread.startVirtualThread(() -> serveSocks(socks));
            String direct = command.replaceFirst(" --also \\S+", "");
            mirrorThrough("HTTP", proxy, direct, node);
            mirrorThrough("https", secure, direct, node);
            mirrorThrough("socks5", socks, direct, node);
            assertThat(mirror(direct, "SSL_CERT_FILE=ca.crt", "https_proxy=https://other:" + secure.getLocalPort())
                            .output())
                    .contains("the proxy's certificate is not trusted");
        }
    }

    private void mirrorThrough(String scheme, ServerSocket proxy, String command, LoneNode node) throws Exception {
        node.write("signage/" + scheme);
        String host = scheme.equals("https") ? "proxy" : "my_proxy";
        Shell.Ended ended = mirror(
                command,
                "SSL_CERT_FILE=ca.crt",
                "https_proxy=" + scheme + "://me:p%40ss@" + host + ":" + proxy.getLocalPort());
        assertThat(home.resolve("copy").resolve(scheme)).as(ended.output()).exists();
    }

    private ServerSocket listenWithTls() throws Exception {
        Shell.in(
                home,
                ISSUE.replace("files.test", "proxy").replace("web.", "proxy.")
                        + "; openssl pkcs12 -export -in proxy.crt -inkey proxy.key -out proxy.p12 -passout pass:x");
        char[] password = {'x'};
        KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
        keys.init(KeyStore.getInstance(home.resolve("proxy.p12").toFile(), password), password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), null, null);
        return context.getServerSocketFactory().createServerSocket(0, 0, InetAddress.getLoopbackAddress());
    }

    /// Implements the parts of RFC 1928 and RFC 1929 that a client with a password and a host name needs.
    private void serveSocks(ServerSocket proxy) {
        try {
            while (true) {
                Socket client = proxy.accept();
                InputStream in = client.getInputStream();
                in.skipNBytes(1);
                in.skipNBytes(in.read());
                client.getOutputStream().write(new byte[] {5, 2});
                in.skipNBytes(1);
                String user = Bytes.wrap(in.readNBytes(in.read())).toUtf8();
                String password = Bytes.wrap(in.readNBytes(in.read())).toUtf8();
                if (!user.equals("me") || !password.equals("p@ss")) {
                    client.close();
                    continue;
                }
                client.getOutputStream().write(new byte[] {1, 0});
                in.skipNBytes(4);
                in.skipNBytes(in.read() + 2L);
                client.getOutputStream().write(new byte[] {5, 0, 0, 1, 0, 0, 0, 0, 0, 0});
                connectToServer(client);
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private void connectToServer(Socket client) throws IOException {
        Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
        Thread.startVirtualThread(() -> forward(client, server));
        Thread.startVirtualThread(() -> forward(server, client));
    }

    /// The mirror can resolve only the names of the proxies.
    private Shell.Ended mirror(String command, String... variables) throws Exception {
        Files.writeString(home.resolve("hosts"), "127.0.0.1 proxy my_proxy other\n");
        List<String> words = new ArrayList<>(List.of("env", "-i", "LC_ALL=C.UTF-8"));
        words.addAll(List.of(variables));
        words.addAll(Launch.program(
                List.of("-Djdk.net.hosts.file=hosts"), List.of((command + " --once --timeout 1").split(" "))));
        return Shell.run(home, words, Duration.ofMinutes(2));
    }

    private void serveProxy(ServerSocket proxy) {
        String password =
                Base64.getEncoder().encodeToString(Bytes.utf8("me:p@ss").toArray());
        try {
            while (true) {
                Socket client = proxy.accept();
                List<String> head = new BufferedReader(
                                new InputStreamReader(client.getInputStream(), StandardCharsets.UTF_8))
                        .lines()
                        .takeWhile(line -> !line.isEmpty())
                        .toList();
                boolean isAllowed = head.stream().anyMatch(field -> field.endsWith(": Basic " + password));
                String answer = isAllowed
                        ? "200 OK"
                        : "407 Refused\r\nProxy-Authenticate: Basic realm=\"office\"\r\nConnection: close";
                client.getOutputStream()
                        .write(Bytes.utf8("HTTP/1.1 " + answer + "\r\n\r\n").toArray());
                if (isAllowed) {
                    connectToServer(client);
                } else {
                    client.close();
                }
            }
        } catch (IOException closed) {
            // The test has ended.
        }
    }

    private static void forward(Socket from, Socket to) {
        try (to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException closed) {
            // The mirror has exited.
        }
    }
}
