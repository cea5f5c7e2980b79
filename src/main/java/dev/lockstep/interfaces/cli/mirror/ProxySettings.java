package dev.lockstep.interfaces.cli.mirror;

import java.io.IOException;
import java.math.BigInteger;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the proxy for a server from the variables `https_proxy`, `all_proxy` and `no_proxy`, which may also be in
/// upper case. Loopback addresses never use a proxy. Thread-safe.
final class ProxySettings {
    /// The default port of a proxy in curl.
    private static final int DEFAULT_PORT = 1080;

    private final Map<String, String> environment;
    /// Connections are reused only if they have the same authenticator.
    private final Authenticator authenticator = new Authenticator() {
        @Override
        protected @Nullable PasswordAuthentication getPasswordAuthentication() {
            return configured()
                    .filter(_ -> getRequestorType() == RequestorType.PROXY)
                    .map(URI::getUserInfo)
                    .map(user -> user.split(":", 2))
                    .map(parts ->
                            new PasswordAuthentication(parts[0], (parts.length == 2 ? parts[1] : "").toCharArray()))
                    .orElse(null);
        }
    };

    ProxySettings(Map<String, String> environment) {
        this.environment = environment;
        // By default, Java refuses to send a password to a proxy for HTTPS.
        System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    HttpURLConnection open(URI target) throws IOException {
        URI proxy = proxyFor(target).orElse(null);
        if (proxy == null) {
            return (HttpURLConnection) target.toURL().openConnection();
        }
        HttpURLConnection connection = (HttpURLConnection) target.toURL()
                .openConnection(new Proxy(
                        proxy.getScheme().equals("http") ? Proxy.Type.HTTP : Proxy.Type.SOCKS,
                        InetSocketAddress.createUnresolved(
                                proxy.getHost(), proxy.getPort() < 0 ? DEFAULT_PORT : proxy.getPort())));
        connection.setAuthenticator(authenticator);
        return connection;
    }

    /// @throws IllegalArgumentException if the server needs a proxy, and the variable is invalid
    Optional<URI> proxyFor(URI server) {
        String authority = server.getRawAuthority().toLowerCase(Locale.ROOT);
        String host = authority.replaceFirst(":\\d+$", "");
        boolean isDirect = ("." + host).endsWith(".localhost")
                || address(host).filter(InetAddress::isLoopbackAddress).isPresent()
                || Stream.of(variable("no_proxy")
                                .orElse("")
                                .toLowerCase(Locale.ROOT)
                                .split("[,\\s]+"))
                        .anyMatch(rule -> rule.equals("*")
                                || isInDomain(host, rule)
                                || isInDomain(authority, rule)
                                || isInNetwork(host, rule));
        return isDirect ? Optional.empty() : configured();
    }

    private Optional<URI> configured() {
        return variable("https_proxy").or(() -> variable("all_proxy")).map(ProxySettings::parse);
    }

    private static URI parse(String text) {
        try {
            URI proxy = new URI(text.contains("://") ? text : "http://" + text);
            if (proxy.getHost() != null
                    && proxy.getPort() <= 65_535
                    && String.valueOf(proxy.getScheme()).matches("http|socks5h?")) {
                return proxy;
            }
        } catch (URISyntaxException malformed) {
            // Its message could contain a password.
        }
        throw new IllegalArgumentException(
                "the variable https_proxy or all_proxy must have the form http://[USER:PASSWORD@]HOST:PORT or socks5://HOST:PORT");
    }

    private Optional<String> variable(String name) {
        return Stream.of(name, name.toUpperCase(Locale.ROOT))
                .map(one -> environment.getOrDefault(one, "").strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    private static boolean isInDomain(String name, String rule) {
        return !rule.isEmpty() && ("." + name).endsWith("." + rule.replaceFirst("^\\*?\\.", ""));
    }

    /// @param rule an IP address, with or without a prefix length
    private static boolean isInNetwork(String host, String rule) {
        String[] parts = rule.split("/(?=\\d{1,3}$)", 2);
        byte[] own = address(host).map(InetAddress::getAddress).orElse(new byte[0]);
        int hostBits = parts.length == 2 ? own.length * Byte.SIZE - Integer.parseInt(parts[1]) : 0;
        return address(parts[0])
                .map(InetAddress::getAddress)
                .filter(network -> network.length == own.length
                        && new BigInteger(1, network)
                                        .xor(new BigInteger(1, own))
                                        .bitLength()
                                <= hostBits)
                .isPresent();
    }

    private static Optional<InetAddress> address(String text) {
        try {
            return Optional.of(InetAddress.ofLiteral(text));
        } catch (IllegalArgumentException hostName) {
            return Optional.empty();
        }
    }
}
