package dev.lockstep.interfaces.cli.text;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// Quotes arbitrary text as a single shell word, for commands that the user copies from the terminal into a
/// shell.
public final class ShellWord {
    private static final Pattern PLAIN = Pattern.compile("[\\w/.:+-]+");
    /// Matches text that is safe in single quotes. Invisible characters and characters that change the text
    /// direction are excluded. The backslash is excluded too, because the fish shell interprets it even inside
    /// single quotes.
    private static final Pattern VISIBLE = Pattern.compile("[ \\p{L}\\p{M}\\p{N}\\p{P}\\p{S}&&[^\\\\]]*");

    private ShellWord() {}

    public static String of(String text) {
        if (PLAIN.matcher(text).matches()) {
            return text;
        }
        if (VISIBLE.matcher(text).matches()) {
            return "'" + text.replace("'", "'\\''") + "'";
        }
        // Use bash's `$'...'` quoting. Quote characters are hex-escaped too, so that they cannot end the word
        // early in a shell that lacks this syntax.
        StringBuilder word = new StringBuilder("$'");
        for (byte one : text.getBytes(StandardCharsets.UTF_8)) {
            String letter = Character.toString(Byte.toUnsignedInt(one));
            word.append(
                    PLAIN.matcher(letter).matches()
                            ? letter
                            : "\\x" + HexFormat.of().toHexDigits(one));
        }
        return word + "'";
    }
}
