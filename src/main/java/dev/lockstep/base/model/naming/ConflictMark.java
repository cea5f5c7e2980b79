package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The mark in the name of a conflict copy: ` (conflict node1 1a2b3c4d)` before the extension, with a number at
/// its end if there are several.
public final class ConflictMark {
    private static final int FINGERPRINT_DIGITS = 8;
    /// A longer suffix is not an extension.
    private static final int EXTENSION_BYTES_MAX = 16;

    private static final String BEGINNING = " (conflict ";
    private static final Pattern MARK =
            Pattern.compile(" \\(conflict [a-z0-9][a-z0-9._-]{0,62} [0-9a-f]{8}( [0-9]{1,19})?\\)$");
    private static final Pattern EXTENSION = Pattern.compile("(?<=.)\\.[^. ()]*$", Pattern.DOTALL);

    private ConflictMark() {}

    /// @param count 1 for a mark without a number
    public static String of(NodeId node, Digest fingerprint, long count) {
        String digits = fingerprint.toString().substring(2, 2 + FINGERPRINT_DIGITS);
        return BEGINNING + node + " " + digits + (count == 1 ? "" : " " + count) + ")";
    }

    /// The start of the names of all conflict copies of a file. Its last byte is a space.
    public static Bytes beginning(Name name) {
        return Bytes.wrap((parts(name).stem() + BEGINNING).getBytes(StandardCharsets.ISO_8859_1));
    }

    /// The parts of a name; one character for each byte.
    ///
    /// @param stem the name without mark and extension
    /// @param extension with its dot, or empty
    public record Parts(String stem, String extension) {}

    public static Parts parts(Name name) {
        String whole = latin(name.bytes());
        String bare = MARK.matcher(whole).replaceFirst("");
        String extension = bare.equals(whole) ? extension(whole) : "";
        String stem = bare.substring(0, bare.length() - extension.length());
        return new Parts(MARK.matcher(stem).replaceFirst(""), extension);
    }

    /// The name without its conflict mark; one character for each byte. If the name was shortened to make room
    /// for the mark, it stays so.
    public static String wanted(Name name) {
        String whole = latin(name.bytes());
        if (!whole.contains(BEGINNING)) {
            return whole;
        }
        Parts parts = parts(name);
        String wanted = parts.stem() + parts.extension();
        return wanted.isEmpty() ? whole : wanted;
    }

    /// Latin-1 maps bytes to characters one to one.
    private static String latin(Bytes name) {
        return new String(name.unsafeArray(), StandardCharsets.ISO_8859_1);
    }

    private static String extension(String whole) {
        Matcher matcher = EXTENSION.matcher(whole);
        boolean isExtension = matcher.find() && whole.length() - matcher.start() <= EXTENSION_BYTES_MAX;
        return isExtension ? matcher.group() : "";
    }
}
