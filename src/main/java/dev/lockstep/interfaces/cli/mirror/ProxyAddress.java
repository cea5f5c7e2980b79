package dev.lockstep.interfaces.cli.mirror;

import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The URL of a proxy, in the forms that curl accepts.
///
/// @param host a name or an IP address. An IPv6 address has brackets
/// @param user empty if the proxy needs no password
record ProxyAddress(Protocol protocol, String host, int port, String user, String password) {
    /// [URI] cannot split an authority whose host has an underscore, as the services of Compose often have.
    private static final Pattern AUTHORITY =
            Pattern.compile("(?:([^:@]*)(?::(.*))?@)?([\\w.-]+|\\[[^]]+])(?::(\\d{1,5})?)?");

    private static final int PORT_MAX = 65_535;

    enum Protocol {
        HTTP(1080),
        HTTPS(443),
        SOCKS5(1080);

        /// The default of curl.
        private final int defaultPort;

        Protocol(int defaultPort) {
            this.defaultPort = defaultPort;
        }
    }

    /// @throws IllegalArgumentException if the text is invalid. The message does not repeat it
    static ProxyAddress parse(String text) {
        URI url;
        try {
            url = new URI(text.contains("://") ? text : "http://" + text);
        } catch (URISyntaxException malformed) {
            // Its message could contain a password.
            throw invalid();
        }
        Protocol protocol = switch (String.valueOf(url.getScheme()).toLowerCase(Locale.ROOT)) {
            case "http" -> Protocol.HTTP;
            case "https" -> Protocol.HTTPS;
            case "socks5", "socks5h" -> Protocol.SOCKS5;
            default -> throw invalid();
        };
        Matcher parts = AUTHORITY.matcher(Objects.requireNonNullElse(url.getRawAuthority(), ""));
        if (!parts.matches()) {
            throw invalid();
        }
        int port = parts.group(4) == null ? protocol.defaultPort : Integer.parseInt(parts.group(4));
        if (port > PORT_MAX) {
            throw invalid();
        }
        return new ProxyAddress(protocol, parts.group(3), port, decoded(parts, 1), decoded(parts, 2));
    }

    private static String decoded(Matcher parts, int group) {
        // A plus sign means a space only in a query.
        String encoded = Objects.requireNonNullElse(parts.group(group), "").replace("+", "%2B");
        return URLDecoder.decode(encoded, StandardCharsets.UTF_8);
    }

    private static IllegalArgumentException invalid() {
        return new IllegalArgumentException("the variable https_proxy or all_proxy must have the form"
                + " SCHEME://[USER:PASSWORD@]HOST:PORT, with the scheme http, https or socks5");
    }

    /// Omits the password.
    @Override
    public String toString() {
        return protocol.name().toLowerCase(Locale.ROOT) + "://" + host + ":" + port;
    }
}
