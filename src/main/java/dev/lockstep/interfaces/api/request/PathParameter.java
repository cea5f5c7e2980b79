package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import jakarta.servlet.http.HttpServletRequest;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/// Parses a path in the folder from a URI. The path consists of percent-encoded names that are separated by `/`.
/// The path is read from the raw request line, without the decoding and normalization of the HTTP server.
public final class PathParameter {
    private static final int NAMES_MAX = CommandCodec.DEPTH_MAX;
    /// The maximum length of a path. A longer path would not fit into a request URL.
    private static final int CHARS_MAX = 32 << 10;

    private PathParameter() {}

    /// Returns the path that follows the resource name, as in `/v1/files/PATH`.
    ///
    /// @throws IllegalArgumentException if the text is not a valid path in the folder
    static RelativePath of(HttpServletRequest request) {
        String[] parts = request.getRequestURI().split("/", 4);
        return decode(parts.length < 4 ? "" : parts[3]);
    }

    /// Decodes a percent-encoded path.
    ///
    /// @param raw the part of the URI after the resource name and its slash, or empty for the folder itself
    /// @throws IllegalArgumentException if the text is not a valid path in the folder
    public static RelativePath decode(String raw) {
        if (raw.isEmpty()) {
            return RelativePath.ROOT;
        }
        requireWithinLimits(raw);
        List<Name> names = new ArrayList<>();
        for (String part : raw.split("/", -1)) {
            Bytes bytes = bytes(part);
            if (!Name.isValid(bytes)) {
                throw malformed();
            }
            names.add(new Name(bytes));
        }
        return new RelativePath(names);
    }

    /// Parses a path that is written as in API responses, with backslash escapes instead of percent-encoding.
    ///
    /// @throws IllegalArgumentException if the text is not a valid path inside the folder
    public static RelativePath shown(String text) {
        requireWithinLimits(text);
        RelativePath path = RelativePath.of(Escaped.parse(text));
        if (path.isRoot() || path.depth() > NAMES_MAX) {
            throw malformed();
        }
        return path;
    }

    private static void requireWithinLimits(String text) {
        if (text.length() > CHARS_MAX
                || text.chars().filter(each -> each == '/').count() >= NAMES_MAX) {
            throw new IllegalArgumentException("the path is too long: it may have at most " + NAMES_MAX
                    + " components and " + CHARS_MAX + " characters");
        }
    }

    private static Bytes bytes(String part) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(part.length());
        for (int i = 0; i < part.length(); i++) {
            char each = part.charAt(i);
            if (each > 0x7e || each <= ' ') {
                throw malformed();
            }
            if (each != '%') {
                bytes.write(each);
                continue;
            }
            if (i + 2 >= part.length()) {
                throw malformed();
            }
            int high = Character.digit(part.charAt(i + 1), 16);
            int low = Character.digit(part.charAt(i + 2), 16);
            if (high < 0 || low < 0) {
                throw malformed();
            }
            bytes.write(high << 4 | low);
            i += 2;
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    private static IllegalArgumentException malformed() {
        return new IllegalArgumentException("not a path inside the folder: percent-encode each name, and separate the"
                + " names with one slash. Each name must have 1 to " + Name.BYTES_MAX + " bytes, must not be '.' or"
                + " '..', and must not contain a slash or a zero byte");
    }
}
