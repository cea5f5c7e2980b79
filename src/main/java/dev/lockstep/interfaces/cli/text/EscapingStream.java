package dev.lockstep.interfaces.cli.text;

import java.io.PrintStream;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// Standard output or standard error, on which text cannot control the terminal: whoever names a file, a mark or a
/// hook would otherwise write escape sequences to the administrator's screen. Control characters other than line
/// breaks and tabs are printed as `\xNN`. Bytes pass unchanged, for `lockstep cat`.
public final class EscapingStream extends PrintStream {
    /// Begins the program's own escape sequences. Half of a surrogate pair, which no decoded text contains.
    static final char ESCAPE = '\udb7f';

    EscapingStream(PrintStream out) {
        super(out, true, out.charset());
    }

    public static void install() {
        System.setOut(new EscapingStream(System.out));
        System.setErr(new EscapingStream(System.err));
    }

    /// In a subclass, `println` and `printf` call this method, too.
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
                // JSON leaves those above the space unescaped, and has to stay valid.
                plain.append(point < ' ' ? "\\x" : "\\u00")
                        .append(HexFormat.of().toHexDigits((byte) point));
            }
        }
        return plain.toString();
    }
}
