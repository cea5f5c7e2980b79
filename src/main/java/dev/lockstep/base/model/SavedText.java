package dev.lockstep.base.model;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.input.BOMInputStream;

/// The text of a configuration file, regardless of how the editor saved it. The file may have a byte order mark,
/// UTF-16 encoding, Windows line endings, or no-break spaces pasted from a web page.
///
/// @param text the decoded text without a byte order mark, with `\n` as the line ending. Invalid bytes are replaced
///     by [#REPLACEMENT]
public record SavedText(String text) {
    public static final char REPLACEMENT = '\ufffd';

    private static final Pattern LINE_END = Pattern.compile("\\r\\n?");
    private static final Pattern NO_BREAK_SPACE = Pattern.compile("[\u00a0\u2007\u202f]");
    /// Matches zero-width characters. They include the byte order mark, which appears in the middle of a file
    /// when two files are concatenated.
    private static final Pattern ZERO_WIDTH = Pattern.compile("[\u200b\u2060\ufeff]");

    /// A text file that has been decoded according to its byte order mark. All text that a person has saved is
    /// decoded here.
    ///
    /// @param utf8 the text in UTF-8, without the mark. If `charset` is UTF-8, these are the bytes of the file even
    ///     where they are invalid, because a file may list file names in any encoding
    /// @param charset the encoding of the file: UTF-8, UTF-16LE or UTF-16BE
    /// @param isMarked whether the file begins with a byte order mark
    public record Decoded(Bytes utf8, Charset charset, boolean isMarked) {
        /// @param unmarked the encoding of a file that has no byte order mark
        public static Decoded of(Bytes saved, Charset unmarked) {
            try (BOMInputStream input = BOMInputStream.builder()
                    .setByteArray(saved.unsafeArray())
                    .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                    .get()) {
                Charset charset = input.hasBOM() ? Charset.forName(input.getBOMCharsetName()) : unmarked;
                byte[] body = input.readAllBytes();
                Bytes utf8 = charset.equals(StandardCharsets.UTF_8)
                        ? Bytes.wrap(body)
                        : Bytes.utf8(new String(body, charset));
                return new Decoded(utf8, charset, input.hasBOM());
            } catch (IOException impossible) {
                throw new IllegalStateException("reading an array has failed", impossible);
            }
        }
    }

    public static SavedText of(Bytes saved) {
        return new SavedText(LINE_END.matcher(utf8(saved).toUtf8()).replaceAll("\n"));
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
        return Decoded.of(saved, unmarkedCharset(saved)).utf8();
    }

    /// docs/install.md also allows UTF-16 without a byte order mark. A configuration file begins with an ASCII
    /// character, which has one zero byte in UTF-16.
    private static Charset unmarkedCharset(Bytes saved) {
        if (saved.size() < 2 || (saved.at(0) == 0) == (saved.at(1) == 0)) {
            return StandardCharsets.UTF_8;
        }
        return saved.at(0) == 0 ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_16LE;
    }
}
