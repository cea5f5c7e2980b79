package dev.lockstep.base.model;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The host and port on which a node or its API listens.
///
/// @param host a host name or literal address, without brackets
/// @param port 0 to 65535; 0 lets the system choose
public record Address(String host, int port) {
    private static final Pattern HOST = Pattern.compile("[A-Za-z0-9._:%-]+");
    /// Matches the parts of a URL around the address: the scheme and the path.
    private static final Pattern BESIDE = Pattern.compile("^[A-Za-z][A-Za-z0-9+.-]*://|/.*$");
    /// Matches an incomplete address: a port without a host, or a host without a port. The digits after the last
    /// colon of an IPv6 address are not mistaken for a port.
    private static final Pattern HALF = Pattern.compile(":?(?<port>\\d{1,5})|(?<host>[A-Za-z0-9._-]+"
            + "|[0-9A-Fa-f:]*::[0-9A-Fa-f]{0,4}|([0-9A-Fa-f]{1,4}:){7}[0-9A-Fa-f]{1,4}):?");

    /// @throws IllegalArgumentException if the host is empty or has invalid characters, or the port is out of
    ///     range
    public Address {
        if (!HOST.matcher(host).matches() || port < 0 || port > 65535) {
            throw new IllegalArgumentException("not a valid address (expected host:port): " + host + ":" + port);
        }
    }

    /// Parses `host:port`, or `[v6]:port`.
    ///
    /// @throws IllegalArgumentException if the text has another form
    public static Address parse(String text) {
        int colon = text.lastIndexOf(':');
        if (colon <= 0 || !text.substring(colon + 1).matches("\\d{1,5}")) {
            throw new IllegalArgumentException("not a valid address (expected host:port): " + text);
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        }
        return new Address(host, Integer.parseInt(text.substring(colon + 1)));
    }

    /// Parses an address that a user typed.
    ///
    /// @param example supplies the missing host or port for the suggestion in the error message
    /// @throws IllegalArgumentException if the text is malformed; the message shows the correct form
    public static Address typed(String text, Address example) {
        String typed = text.strip();
        String whole = BESIDE.matcher(typed).replaceAll("");
        Matcher half = HALF.matcher(whole);
        try {
            if (half.matches()) {
                String port = half.group("port");
                whole = (port == null
                                ? new Address(half.group("host"), example.port)
                                : new Address(example.host, Integer.parseInt(port)))
                        .toString();
            }
            Address address = parse(whole);
            if (whole.equals(typed)) {
                return address;
            }
        } catch (IllegalArgumentException malformed) {
            whole = example.toString();
        }
        throw new IllegalArgumentException(
                "not a valid address (expected host:port): " + text + "; write it like " + whole);
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
