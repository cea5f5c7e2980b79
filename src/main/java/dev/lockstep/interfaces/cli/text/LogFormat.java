package dev.lockstep.interfaces.cli.text;

import java.util.Locale;
import org.slf4j.LoggerFactory;

/// Selects the format of a node's log, text or JSON. Call [#choose] before the first logger is created.
public final class LogFormat {
    public static final String TEXT = "text";
    static final String JSON = "json";
    public static final String PREFIX = "lockstep: ";
    /// A command that had nothing to do prints one line that starts with this prefix. Scripts match this text.
    public static final String UNCHANGED = "nothing changed: ";
    /// The system property from which `logback.xml` reads the format.
    private static final String PROPERTY = "lockstep.log.format";

    private LogFormat() {}

    /// @throws IllegalArgumentException if the format does not exist
    public static String parse(String text) {
        String format = text.strip().toLowerCase(Locale.ROOT);
        if (!format.equals(TEXT) && !format.equals(JSON)) {
            throw new IllegalArgumentException("not a log format: " + text + "; write text or json");
        }
        return format;
    }

    public static void choose(String format) {
        System.setProperty(PROPERTY, format);
    }

    /// Prints a message for the user who started the program. If the log format is JSON, the message is written
    /// as a log record.
    public static void tell(String line) {
        if (System.getProperty(PROPERTY, TEXT).equals(JSON)) {
            LoggerFactory.getLogger("dev.lockstep.cli.Lockstep").info(line);
        } else {
            System.err.println(PREFIX + line);
        }
    }
}
