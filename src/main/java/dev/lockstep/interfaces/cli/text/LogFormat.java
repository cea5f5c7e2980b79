package dev.lockstep.interfaces.cli.text;

import java.util.Locale;
import org.slf4j.LoggerFactory;

/// The format of a node's log. Choose it before the first logger is created.
public final class LogFormat {
    public static final String TEXT = "text";
    static final String JSON = "json";
    public static final String PREFIX = "lockstep: ";
    /// Begins the only line of a command that had nothing to do. Scripts look for it.
    public static final String UNCHANGED = "nothing changed: ";
    /// Used by `logback.xml`.
    private static final String PROPERTY = "lockstep.log.format";

    private LogFormat() {}

    /// @throws IllegalArgumentException if the format does not exist
    public static String parse(String text) {
        String format = text.strip().toLowerCase(Locale.ROOT);
        if (!format.equals(TEXT) && !format.equals(JSON)) {
            throw new IllegalArgumentException("not a format: " + text + "; write text or json");
        }
        return format;
    }

    public static void choose(String format) {
        System.setProperty(PROPERTY, format);
    }

    /// Prints a line for the user who started the program. With the JSON format, the line is a log record.
    public static void tell(String line) {
        if (System.getProperty(PROPERTY, TEXT).equals(JSON)) {
            LoggerFactory.getLogger("dev.lockstep.cli.Lockstep").info(line);
        } else {
            System.err.println(PREFIX + line);
        }
    }
}
