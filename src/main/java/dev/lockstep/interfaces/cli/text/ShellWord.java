package dev.lockstep.interfaces.cli.text;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// Quotes any text as one word of a command that the user copies from the terminal into a shell.
public final class ShellWord {
    private static final Pattern PLAIN = Pattern.compile("[\\w/.:+-]+");
    /// Without the characters that are invisible or reorder a line, and the backslash, which fish reads within quotes.
    private static final Pattern VISIBLE = Pattern.compile("[ \\p{L}\\p{M}\\p{N}\\p{P}\\p{S}&&[^\\\\]]*");

    private ShellWord() {}

    public static String of(String text) {
        if (PLAIN.matcher(text).matches()) {
            return text;
        }
        if (VISIBLE.matcher(text).matches()) {
            return "'" + text.replace("'", "'\\''") + "'";
        }
        // ANSI-C quoting, as in bash(1). The text has no quote that could end it in a shell that lacks this form.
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
