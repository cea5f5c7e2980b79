package dev.lockstep.interfaces.cli.text;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/// Detects whether standard output or standard error is a terminal, and colours the text on a terminal. When the
/// output is not a terminal, commands print plain text in columns that remain stable between releases.
public enum Screen {
    OUT(1),
    ERR(2);

    private static final int USUAL_COLUMNS = 80;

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

    /// Returns the width of the terminal. The method runs `stty`, because Java has no API for the terminal size.
    static int columns() {
        try {
            Process stty = new ProcessBuilder("stty", "-F", "/dev/tty", "size").start();
            String[] size = new String(stty.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                    .strip()
                    .split(" ");
            return size.length == 2 && size[1].matches("[1-9]\\d{1,3}") ? Integer.parseInt(size[1]) : USUAL_COLUMNS;
        } catch (IOException unknown) {
            return USUAL_COLUMNS;
        }
    }
}
