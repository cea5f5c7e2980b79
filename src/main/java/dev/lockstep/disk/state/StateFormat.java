package dev.lockstep.disk.state;

import dev.lockstep.base.model.Build;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The format version of a state directory. The file `format` contains the version number and the release that
/// first wrote that version. Early builds did not write this file, so their state directories are recognized by
/// the data in them.
///
/// The version follows the cluster's format, so a server can return to the previous release until that format is
/// raised. Store nothing that the previous release would misread before then.
final class StateFormat {
    private static final String FILE = "format";
    /// The version of release 1.2.0, which belongs to log format 7. This release opens all older versions, but
    /// may store data that only version 4 allows.
    static final int OLDEST_WRITTEN = 4;

    private static final int NEWEST = 5;
    /// The log format to which [#NEWEST] belongs.
    private static final int NEWEST_LOG_FORMAT = 8;
    private static final Pattern FORM = Pattern.compile("format (\\d{1,9})\nbuild (.*)\n");

    private StateFormat() {}

    /// Returns the version that belongs to a cluster's format.
    static int of(int clusterFormat) {
        return clusterFormat >= NEWEST_LOG_FORMAT ? NEWEST : OLDEST_WRITTEN;
    }

    /// Checks the version without writing anything.
    ///
    /// @throws StartRefused if a newer release has written a format that this release would misread
    static void require(Path state) throws IOException, StartRefused {
        Matcher found = FORM.matcher(read(state));
        if (found.matches() && Integer.parseInt(found.group(1)) > NEWEST) {
            throw new StartRefused("the state directory " + state + " was written by the newer build " + found.group(2)
                    + ", and the installed build " + Build.TEXT + " cannot read it: install " + found.group(2)
                    + " again, or a later version");
        }
    }

    private static String read(Path state) throws IOException, StartRefused {
        try {
            return CheckedFile.read(state, FILE).orElse("");
        } catch (DamagedFile damaged) {
            throw new StartRefused("the file " + state.resolve(FILE)
                    + " is damaged: delete the file, unless a newer version of Lockstep has used this state directory");
        }
    }

    /// Raises the stored version to at least `version`, and makes the change durable. Never lowers the version.
    static void raise(DurableFiles files, Path state, int version) throws IOException, StartRefused {
        Matcher found = FORM.matcher(read(state));
        if (!found.matches() || Integer.parseInt(found.group(1)) < version) {
            CheckedFile.write(files, state, FILE, "format " + version + "\nbuild " + Build.TEXT + "\n");
        }
    }
}
