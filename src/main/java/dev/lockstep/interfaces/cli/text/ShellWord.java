package dev.lockstep.interfaces.cli.text;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// Quotes arbitrary text as a single shell word, for commands that the user copies from the terminal into a
/// shell.
public final class ShellWord {
    private static final Pattern PLAIN = Pattern.compile("[\\w/.:+-]+");
    /// Matches text that is safe in single quotes. It excludes characters that are invisible or change the text
    /// direction, and the backslash, which fish interprets even inside single quotes.
    private static final Pattern VISIBLE = Pattern.compile("[ \\p{L}\\p{M}\\p{N}\\p{P}\\p{S}&&[^\\\\]]*");

    private ShellWord() {}

    public static String of(String text) {
        if (PLAIN.matcher(text).matches()) {
            return text;
        }
        if (VISIBLE.matcher(text).matches()) {
            return "'" + text.replace("'", "'\\''") + "'";
        }
        // Use the ANSI-C quoting of bash(1). Quotes are hex-escaped too, so the word cannot end early in a shell
        // that does not support this syntax.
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
