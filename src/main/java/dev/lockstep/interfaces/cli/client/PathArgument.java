package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.model.Escaped;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A command-line argument of the form `PATH` or `PATH@REV`. The path may contain `\xNN` escapes, because the
/// commands print unprintable bytes in that form. For a file that is really named `name@1.2`, the user writes
/// `name@1.2@`, so that `1.2` is not read as a revision.
///
/// @param uri the percent-encoded path, relative to the root of the folder
/// @param revision the revision, or empty if the user gave none
public record PathArgument(String uri, Optional<String> revision) {
    private static final Pattern WITH_REVISION = Pattern.compile("(.*)@(\\d+\\.\\d+)", Pattern.DOTALL);
    private static final String PLAIN = "-._~/";

    /// Converts a path that the user typed into a path relative to the root of the folder.
    @FunctionalInterface
    interface Meaning {
        String of(String path) throws IOException;
    }

    static PathArgument parse(String text, Meaning meaning) throws IOException {
        Matcher matcher = WITH_REVISION.matcher(text);
        if (matcher.matches()) {
            return new PathArgument(encode(meaning.of(matcher.group(1))), Optional.of(matcher.group(2)));
        }
        String path = text.endsWith("@") ? text.substring(0, text.length() - 1) : text;
        return new PathArgument(encode(meaning.of(path)), Optional.empty());
    }

    public static PathArgument parse(String text, ApiClient client) throws IOException {
        return parse(text, path -> PathResolver.find(path, client));
    }

    /// Resolves a path that has no revision suffix, and percent-encodes it for the API.
    public static String uri(String text, ApiClient client) throws IOException {
        return encode(PathResolver.find(text, client));
    }

    /// Encodes a query parameter. Unlike [#encode], this leaves `\xNN` escapes to the node.
    public static String parameter(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    public static String encode(String path) {
        StringBuilder uri = new StringBuilder();
        for (byte each : Escaped.parse(path).unsafeArray()) {
            int value = each & 0xff;
            boolean isPlain = value < 0x80 && (Character.isLetterOrDigit(value) || PLAIN.indexOf(value) >= 0);
            if (isPlain) {
                uri.append((char) value);
            } else {
                uri.append('%').append(HexFormat.of().withUpperCase().toHexDigits(each));
            }
        }
        return uri.toString();
    }

    /// Returns the query string that selects the revision. If `isLocal` is set, the query also tells the node to
    /// answer without consulting the cluster.
    public String query(boolean isLocal) {
        String asked = revision.map(value -> "revision=" + value).orElse("");
        String local = isLocal ? "consistency=local" : "";
        String joined = asked + (asked.isEmpty() || local.isEmpty() ? "" : "&") + local;
        return joined.isEmpty() ? "" : "?" + joined;
    }
}
