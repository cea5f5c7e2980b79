package dev.lockstep.disk.state;

import dev.lockstep.base.model.Build;
import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The version of all formats in a state directory. The file `format` has the number and the build that first
/// wrote it. Builds before this file did not write it; their stores are recognised by their records. Raise
/// [#NEWEST] with every change of format that older builds would misread.
final class StateFormat {
    private static final String FILE = "format";
    static final int USUAL = 1;
    /// Catalog and index may have the setgid and sticky bits of directories, and root's number.
    static final int OWNER_NUMBERS = 2;

    private static final int NEWEST = OWNER_NUMBERS;
    private static final Pattern FORM = Pattern.compile("format (\\d{1,9})\nbuild (.*)\n");

    private StateFormat() {}

    /// Checks the version without writing anything.
    ///
    /// @throws StartRefused if a newer build has written a format that this one would misread
    static void require(Path state) throws IOException, StartRefused {
        Matcher found = FORM.matcher(read(state));
        if (found.matches() && Integer.parseInt(found.group(1)) > NEWEST) {
            throw new StartRefused("the state directory " + state + " was written by the newer build " + found.group(2)
                    + ", and this one, " + Build.TEXT + ", cannot read it: install " + found.group(2)
                    + " again, or a newer one");
        }
    }

    private static String read(Path state) throws IOException, StartRefused {
        try {
            return CheckedFile.read(state, FILE).orElse("");
        } catch (DamagedFile damaged) {
            throw new StartRefused("the file " + state.resolve(FILE)
                    + " is damaged: delete it if no newer build than this one has run here");
        }
    }

    /// Never lowers the version. Durable on return.
    static void raise(DurableFiles files, Path state, int version) throws IOException, StartRefused {
        Matcher found = FORM.matcher(read(state));
        if (!found.matches() || Integer.parseInt(found.group(1)) < version) {
            CheckedFile.write(files, state, FILE, "format " + version + "\nbuild " + Build.TEXT + "\n");
        }
    }
}
