package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Builds and parses the marker text in the name of a conflict copy, such as ` (conflict node1 1a2b3c4d)`. The
/// marker is inserted before the extension. If several copies would get the same name, a counter is added to the
/// marker.
public final class ConflictMark {
    private static final int FINGERPRINT_DIGITS = 8;
    /// The maximum length of a file name extension. A longer suffix is treated as part of the base name.
    private static final int EXTENSION_BYTES_MAX = 16;

    private static final String BEGINNING = " (conflict ";
    private static final Pattern MARK =
            Pattern.compile(" \\(conflict [a-z0-9][a-z0-9._-]{0,62} [0-9a-f]{8}( [0-9]{1,19})?\\)$");
    private static final Pattern EXTENSION = Pattern.compile("(?<=.)\\.[^. ()]*$", Pattern.DOTALL);

    private ConflictMark() {}

    /// @param count a number that distinguishes conflict copies with otherwise equal names. It is appended to the
    ///     marker unless it is 1
    public static String of(NodeId node, Digest fingerprint, long count) {
        String digits = fingerprint.toString().substring(2, 2 + FINGERPRINT_DIGITS);
        return BEGINNING + node + " " + digits + (count == 1 ? "" : " " + count) + ")";
    }

    /// Returns the common name prefix of all conflict copies of a file. The prefix ends with a space.
    public static Bytes beginning(Name name) {
        return Bytes.wrap((parts(name).stem() + BEGINNING).getBytes(StandardCharsets.ISO_8859_1));
    }

    /// The parts of a file name. Each character of the strings represents one byte of the name.
    ///
    /// @param stem the name without the conflict mark and the extension
    /// @param extension the extension including its dot, or empty
    public record Parts(String stem, String extension) {}

    public static Parts parts(Name name) {
        String whole = latin(name.bytes());
        String bare = MARK.matcher(whole).replaceFirst("");
        String extension = bare.equals(whole) ? extension(whole) : "";
        String stem = bare.substring(0, bare.length() - extension.length());
        return new Parts(MARK.matcher(stem).replaceFirst(""), extension);
    }

    /// Returns the original name of a conflict copy by removing the conflict marker. Each character of the result
    /// represents one byte. If the name was truncated to make space for the marker, the result is truncated too.
    public static String wanted(Name name) {
        String whole = latin(name.bytes());
        if (!whole.contains(BEGINNING)) {
            return whole;
        }
        Parts parts = parts(name);
        String wanted = parts.stem() + parts.extension();
        return wanted.isEmpty() ? whole : wanted;
    }

    /// Decodes the bytes as Latin-1, which maps each byte to exactly one character.
    private static String latin(Bytes name) {
        return new String(name.unsafeArray(), StandardCharsets.ISO_8859_1);
    }

    private static String extension(String whole) {
        Matcher matcher = EXTENSION.matcher(whole);
        boolean isExtension = matcher.find() && whole.length() - matcher.start() <= EXTENSION_BYTES_MAX;
        return isExtension ? matcher.group() : "";
    }
}
