package dev.lockstep.base.model;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Converts file names to printable text. Invalid UTF-8 bytes, control characters and the backslash are written
/// as `\xNN`, so that different names always produce different text.
public final class Escaped {
    private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");

    private Escaped() {}

    public static String of(Bytes bytes) {
        return isPlain(bytes) ? new String(bytes.unsafeArray(), StandardCharsets.ISO_8859_1) : decoded(bytes);
    }

    /// Checks whether the name contains only printable ASCII and no backslash. Most names do, and need no
    /// escaping. This fast path matters because a search converts every name in the folder.
    private static boolean isPlain(Bytes bytes) {
        for (byte one : bytes.unsafeArray()) {
            if (one < ' ' || one > '~' || one == '\\') {
                return false;
            }
        }
        return true;
    }

    private static String decoded(Bytes bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes.unsafeArray());
        StringBuilder out = new StringBuilder(bytes.size());
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        while (in.hasRemaining()) {
            CharBuffer text = CharBuffer.allocate(in.remaining());
            var result = decoder.reset().decode(in, text, true);
            text.flip().codePoints().forEach(point -> append(out, point));
            for (int bad = result.isError() ? result.length() : 0; bad > 0; bad--) {
                hex(out, in.get() & 0xff);
            }
        }
        return out.toString();
    }

    /// Converts escaped text back to bytes, as the inverse of [#of]. Also accepts text that a user typed.
    public static Bytes parse(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        int at = 0;
        while (at < text.length()) {
            int code = escaped(text, at);
            if (code >= 0) {
                bytes.write(code);
                at += 4;
            } else {
                int point = text.codePointAt(at);
                bytes.writeBytes(Character.toString(point).getBytes(StandardCharsets.UTF_8));
                at += Character.charCount(point);
            }
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    /// Returns the byte that an escape sequence `\xNN` at this index encodes, or -1 if no escape sequence starts
    /// here.
    private static int escaped(String text, int at) {
        if (at + 4 > text.length() || text.charAt(at) != '\\' || text.charAt(at + 1) != 'x') {
            return -1;
        }
        int high = Character.digit(text.charAt(at + 2), 16);
        int low = Character.digit(text.charAt(at + 3), 16);
        return high < 0 || low < 0 ? -1 : high << 4 | low;
    }

    private static void append(StringBuilder out, int point) {
        if (point == '\\' || Character.getType(point) == Character.CONTROL) {
            for (byte one : Character.toString(point).getBytes(StandardCharsets.UTF_8)) {
                hex(out, one & 0xff);
            }
        } else {
            out.appendCodePoint(point);
        }
    }

    private static void hex(StringBuilder out, int value) {
        out.append("\\x").append(Character.forDigit(value >> 4 & 0xf, 16)).append(Character.forDigit(value & 0xf, 16));
    }

    /// Decodes a field of a mount table, in which a space is written as `\040`.
    public static String decodeOctal(String field) {
        return OCTAL.matcher(field)
                .replaceAll(octal -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(octal.group(1), 8))));
    }
}
