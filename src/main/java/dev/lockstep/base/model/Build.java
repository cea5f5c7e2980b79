package dev.lockstep.base.model;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/// The version and Git commit of this program. Maven writes both into `build.properties`.
public final class Build {
    private static final Properties WRITTEN = read();

    public static final String VERSION = WRITTEN.getProperty("version", "(not packaged)");

    /// The abbreviated Git commit hash, followed by `-dirty` if there were uncommitted changes. Empty if unknown.
    public static final String COMMIT = WRITTEN.getProperty("commit", "");

    public static final String TEXT = text(VERSION, COMMIT);

    private Build() {}

    /// Formats a version and its Git commit for display.
    ///
    /// @param commit the commit hash, or an empty string if it is unknown
    public static String text(String version, String commit) {
        return commit.isEmpty() ? version : version + " (" + commit + ")";
    }

    private static Properties read() {
        Properties written = new Properties();
        try (InputStream file = Build.class.getResourceAsStream("/build.properties")) {
            if (file != null) {
                written.load(file);
            }
            return written;
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
