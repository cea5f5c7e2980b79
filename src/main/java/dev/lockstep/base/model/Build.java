package dev.lockstep.base.model;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/// Which build this program is, as the build wrote it into `build.properties`.
public final class Build {
    private static final Properties WRITTEN = read();

    public static final String VERSION = WRITTEN.getProperty("version", "(not packaged)");

    /// The first digits of its commit, with `-dirty` if the sources differed from that; empty if unknown.
    public static final String COMMIT = WRITTEN.getProperty("commit", "");

    public static final String TEXT = text(VERSION, COMMIT);

    private Build() {}

    /// A build as it is shown to people.
    ///
    /// @param commit empty if unknown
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
