package dev.lockstep.interfaces.cli.text;

import java.io.PrintStream;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// Wraps standard output or standard error so that printed text cannot control the terminal. Otherwise anyone who
/// can name a file, a mark or a hook could send escape sequences to the administrator's screen. Control
/// characters other than line breaks and tabs are printed as `\xNN`. Raw bytes are written unchanged, so that
/// `lockstep cat` can output binary files.
public final class EscapingStream extends PrintStream {
    /// A placeholder for the ESC character. Lockstep uses it in its own escape sequences, such as colours, and
    /// this stream converts it to a real ESC. The placeholder is an unpaired surrogate, so it cannot occur in
    /// file names or other decoded text.
    static final char ESCAPE = '\udb7f';

    EscapingStream(PrintStream out) {
        super(out, true, out.charset());
    }

    public static void install() {
        System.setOut(new EscapingStream(System.out));
        System.setErr(new EscapingStream(System.err));
    }

    /// Prints escaped text. In a subclass of `PrintStream`, `println` and `printf` also call this method.
    @Override
    public void print(@Nullable String text) {
        super.print(plain(String.valueOf(text)));
    }

    @Override
    public void print(@Nullable Object value) {
        print(String.valueOf(value));
    }

    private static String plain(String text) {
        StringBuilder plain = new StringBuilder(text.length());
        for (int at = 0; at < text.length(); at += Character.charCount(text.codePointAt(at))) {
            int point = text.codePointAt(at);
            if (point == ESCAPE) {
                plain.append('\033');
            } else if (!Character.isISOControl(point) || point == '\n' || point == '\t') {
                plain.appendCodePoint(point);
            } else {
                // The JSON writer does not escape DEL and the C1 control characters. Use JSON's escape syntax for
                // them, so that JSON output remains valid.
                plain.append(point < ' ' ? "\\x" : "\\u00")
                        .append(HexFormat.of().toHexDigits((byte) point));
            }
        }
        return plain.toString();
    }
}
