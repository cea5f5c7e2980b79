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

/// A path in the folder as part of a URI: names separated by `/`, with percent-encoded bytes. Parsed from the
/// original request line, before the HTTP server decodes or normalises it.
public final class PathParameter {
    private static final int NAMES_MAX = CommandCodec.DEPTH_MAX;
    /// As much as fits into an address.
    private static final int CHARS_MAX = 32 << 10;

    private PathParameter() {}

    /// The path after the name of a resource, as in `/v1/files/PATH`.
    ///
    /// @throws IllegalArgumentException see [#decode]
    static RelativePath of(HttpServletRequest request) {
        String[] parts = request.getRequestURI().split("/", 4);
        return decode(parts.length < 4 ? "" : parts[3]);
    }

    /// @param raw the part after the resource's name and slash; empty for the folder itself
    /// @throws IllegalArgumentException if this is not a path in the folder
    static RelativePath decode(String raw) {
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

    /// @param text a path in the form that responses use
    /// @throws IllegalArgumentException if this is not a path below the folder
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
            throw new IllegalArgumentException(
                    "a path has at most " + NAMES_MAX + " names and " + CHARS_MAX + " letters: choose a shorter one");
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
        return new IllegalArgumentException("not a path inside the folder: write its names, percent-encoded, with one"
                + " / between them; none of them empty, '.', '..' or longer than " + Name.BYTES_MAX
                + " bytes, or with a slash or zero byte in it");
    }
}
