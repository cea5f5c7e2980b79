package dev.lockstep.disk.state;

import dev.lockstep.base.model.Build;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The format version of a state directory. The file `format` contains the version number and the release that
/// first wrote that version. Early builds did not write this file, so their state directories are recognized by
/// the data in them. Raise [#NEWEST] with every format change that older releases would misread.
final class StateFormat {
    private static final String FILE = "format";
    static final int USUAL = 1;
    /// The format version for clusters that replicate numeric owners. In this format, the catalog and the folder
    /// index may contain root's numeric id, and the setgid and sticky bits of directories.
    static final int OWNER_NUMBERS = 2;

    /// The format version for clusters that replicate extended attributes. In this format, the records of the
    /// folder index may contain such attributes.
    static final int EXTENDED_ATTRIBUTES = 3;

    /// The format version once a SQLite database is replicated as an image. Its index record no longer describes
    /// its bytes.
    static final int DATABASES = 4;

    private static final int NEWEST = DATABASES;
    private static final Pattern FORM = Pattern.compile("format (\\d{1,9})\nbuild (.*)\n");

    private StateFormat() {}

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
