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
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/// Chooses the proxy for a server from the variables `https_proxy`, `all_proxy` and `no_proxy`, which may also be in
/// upper case. Loopback addresses never use a proxy. Thread-safe.
final class ProxySettings {
    private final Map<String, String> environment;
    /// Connections are reused only if they have the same authenticator and the same socket factory.
    private final Authenticator authenticator = new Authenticator() {
        @Override
        protected @Nullable PasswordAuthentication getPasswordAuthentication() {
            return configured()
                    .filter(_ -> getRequestorType() == RequestorType.PROXY || "SOCKS5".equals(getRequestingProtocol()))
                    .filter(proxy -> !proxy.user().isEmpty())
                    .map(proxy -> new PasswordAuthentication(
                            proxy.user(), proxy.password().toCharArray()))
                    .orElse(null);
        }
    };

    private final Map<SSLSocketFactory, TunnelSockets> tunnels = new ConcurrentHashMap<>();

    ProxySettings(Map<String, String> environment) {
        this.environment = environment;
        // By default, Java refuses to send a password to a proxy for HTTPS.
        System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
    }

    /// @param trust sets the socket factory with which the server is verified
    HttpURLConnection open(URI target, Consumer<HttpsURLConnection> trust) throws IOException {
        Optional<ProxyAddress> proxy = proxyFor(target);
        HttpURLConnection connection = (HttpURLConnection)
                (proxy.isEmpty()
                        ? target.toURL().openConnection()
                        : target.toURL().openConnection(route(proxy.get())));
        connection.setAuthenticator(authenticator);
        if (connection instanceof HttpsURLConnection secure) {
            trust.accept(secure);
            proxy.filter(one -> one.protocol() == ProxyAddress.Protocol.HTTPS)
                    .ifPresent(one -> secure.setSSLSocketFactory(tunnels.computeIfAbsent(
                            secure.getSSLSocketFactory(), toServer -> new TunnelSockets(one, toServer))));
        }
        return connection;
    }

    private Proxy route(ProxyAddress proxy) {
        InetSocketAddress address = InetSocketAddress.createUnresolved(proxy.host(), proxy.port());
        return switch (proxy.protocol()) {
            case HTTP -> new Proxy(Proxy.Type.HTTP, address);
            case HTTPS -> Proxy.NO_PROXY;
            case SOCKS5 -> {
                // Java's SOCKS client ignores the authenticator of the connection.
                Authenticator.setDefault(authenticator);
                yield new Proxy(Proxy.Type.SOCKS, address);
            }
        };
    }

    /// @throws IllegalArgumentException if the server needs a proxy, and the variable is invalid
    Optional<ProxyAddress> proxyFor(URI server) {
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

    private Optional<ProxyAddress> configured() {
        return variable("https_proxy").or(() -> variable("all_proxy")).map(ProxyAddress::parse);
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
