package dev.lockstep.base.model;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Decodes a text file that a person has edited, regardless of how the editor saved it. The file may have a byte
/// order mark, UTF-16 or Windows-1252 encoding, Windows line endings, or no-break spaces pasted from a web page.
///
/// @param text the decoded text without a byte order mark, with `\n` as the line ending
/// @param isUtf8 false if the file is not valid Unicode and was therefore decoded as Windows-1252
public record SavedText(String text, boolean isUtf8) {
    private static final char MARK = '\ufeff';
    private static final Charset WESTERN = Charset.forName("windows-1252");
    private static final Pattern LINE_END = Pattern.compile("\\r\\n?");
    private static final Pattern NO_BREAK_SPACE = Pattern.compile("[\u00a0\u2007\u202f]");
    /// Matches zero-width characters. They include the byte order mark, which appears in the middle of a file
    /// when two files are concatenated.
    private static final Pattern ZERO_WIDTH = Pattern.compile("[\u200b\u2060\ufeff]");

    public static SavedText of(Bytes saved) {
        Bytes bytes = utf8(saved);
        String text = bytes.toUtf8();
        boolean isUtf8 = Bytes.utf8(text).equals(bytes);
        return new SavedText(
                LINE_END.matcher(isUtf8 ? text : new String(bytes.unsafeArray(), WESTERN))
                        .replaceAll("\n"),
                isUtf8);
    }

    /// Returns the lines of the text. Each line is cleaned with [#withOrdinarySpaces], and has no leading or
    /// trailing white space.
    public List<String> lines() {
        return withOrdinarySpaces(text).lines().map(String::strip).toList();
    }

    /// Replaces no-break spaces by ordinary ones, and removes characters that have no width.
    public static String withOrdinarySpaces(String text) {
        return ZERO_WIDTH.matcher(NO_BREAK_SPACE.matcher(text).replaceAll(" ")).replaceAll("");
    }

    /// Finds the first no-break space or zero-width character in the text, and returns a description such as
    /// `a no-break space (U+00A0)`.
    public static Optional<String> invisibleCharacter(String text) {
        return describe("a no-break space", NO_BREAK_SPACE.matcher(text))
                .or(() -> describe("an invisible character", ZERO_WIDTH.matcher(text)));
    }

    private static Optional<String> describe(String kind, Matcher character) {
        return character
                .results()
                .findFirst()
                .map(found -> "%s (U+%04X)".formatted(kind, (int) found.group().charAt(0)));
    }

    /// Removes a byte order mark, and converts UTF-16 to UTF-8. All other bytes are left unchanged, because the
    /// file may list file names in any encoding.
    ///
    /// @param saved the bytes of the file. The text must not contain NUL characters, because zero bytes are
    ///     treated as a sign of UTF-16
    public static Bytes utf8(Bytes saved) {
        Charset wide = wide(saved);
        if (wide != null) {
            String text = new String(saved.unsafeArray(), wide);
            return Bytes.utf8(text.charAt(0) == MARK ? text.substring(1) : text);
        }
        Bytes mark = Bytes.utf8(String.valueOf(MARK));
        boolean isMarked =
                saved.size() >= mark.size() && saved.slice(0, mark.size()).equals(mark);
        return isMarked ? saved.slice(mark.size(), saved.size()) : saved;
    }

    private static @Nullable Charset wide(Bytes saved) {
        if (saved.size() < 2) {
            return null;
        }
        int first = saved.at(0) & 0xff;
        int second = saved.at(1) & 0xff;
        if ((first == 0xff && second == 0xfe) || (first != 0 && second == 0)) {
            return StandardCharsets.UTF_16LE;
        }
        return (first == 0xfe && second == 0xff) || (first == 0 && second != 0) ? StandardCharsets.UTF_16BE : null;
    }
}
