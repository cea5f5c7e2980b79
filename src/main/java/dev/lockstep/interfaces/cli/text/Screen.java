package dev.lockstep.interfaces.cli.text;

import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/// Detects whether standard output or standard error is a terminal, and colours the text on a terminal. When the
/// output is not a terminal, commands print plain text in columns that remain stable between releases.
public enum Screen {
    OUT(1),
    ERR(2);

    private static final int USUAL_COLUMNS = 80;
    /// The request of ioctl_tty(2) that fills a `struct winsize`, which consists of four 16-bit numbers.
    private static final long TIOCGWINSZ = 0x5413;

    private static final int WINSIZE_FIELDS = 4;
    private static final int WINSIZE_COLUMNS = 1;

    private final int descriptor;

    Screen(int descriptor) {
        this.descriptor = descriptor;
    }

    public enum Colour {
        NONE(""),
        BOLD("1"),
        FAINT("2"),
        RED("31"),
        GREEN("32"),
        YELLOW("33"),
        BLUE("1;34");

        private final String code;

        Colour(String code) {
            this.code = code;
        }

        /// @param tone the severity, from the API's JSON field `tone`
        public static Colour ofTone(String tone) {
            return switch (tone) {
                case "ok" -> GREEN;
                case "later", "off" -> YELLOW;
                case "now" -> RED;
                default -> NONE;
            };
        }

        /// @param kind the kind of change, as the API reports it
        public static Colour ofChange(String kind) {
            return switch (kind) {
                case "created" -> GREEN;
                case "deleted" -> RED;
                case "conflict" -> YELLOW;
                default -> NONE;
            };
        }
    }

    public boolean isTerminal() {
        try {
            String device = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor))
                    .toString();
            return device.startsWith("/dev/pts/") || device.startsWith("/dev/tty");
        } catch (IOException unknown) {
            return false;
        }
    }

    /// Returns whether the stream is a terminal that supports escape sequences.
    boolean isCapable() {
        return isTerminal()
                && !Objects.requireNonNullElse(System.getenv("TERM"), "dumb").equals("dumb");
    }

    public String paint(Colour colour, String text) {
        boolean isWanted =
                Objects.requireNonNullElse(System.getenv("NO_COLOR"), "").isEmpty();
        return colour != Colour.NONE && isWanted && isCapable()
                ? EscapingStream.ESCAPE + "[" + colour.code + "m" + text + EscapingStream.ESCAPE + "[0m"
                : text;
    }

    /// Returns the width of the terminal, or 80 if the stream is not a terminal or its size is not set.
    int columns() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment size = arena.allocate(ValueLayout.JAVA_CHAR, WINSIZE_FIELDS);
            long result = NativeCalls.call(SystemCall.IOCTL, descriptor, TIOCGWINSZ, size.address());
            int columns = size.getAtIndex(ValueLayout.JAVA_CHAR, WINSIZE_COLUMNS);
            return result == 0 && columns > 0 ? columns : USUAL_COLUMNS;
        }
    }
}
