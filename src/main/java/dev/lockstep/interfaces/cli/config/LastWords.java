package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.periodic.Defect;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Optional;

/// Why a node has ended or could not start, for example because it was removed from its cluster. The reason is in
/// the state directory, so that commands can show it.
public final class LastWords {
    private static final String FILE = "ended";
    private static final String DEFECT_FILE = "defect";

    private LastWords() {}

    public static void keep(Path state, Throwable cause) {
        if (cause instanceof StateDirectory.InUse) {
            return;
        }
        try {
            new DurableFiles().write(state.resolve(FILE), Bytes.utf8(String.valueOf(cause.getMessage())));
        } catch (IOException unwritable) {
            // The log has the reason, too.
        }
    }

    /// Stores the stack trace of a programming error. It stays after the next start, for the report.
    ///
    /// @return one line that names the error and the file; followed by the trace if that cannot be stored
    public static String keepDefect(Path state, Throwable defect) {
        StringWriter trace = new StringWriter().append("lockstep " + Build.TEXT + "\n");
        defect.printStackTrace(new PrintWriter(trace));
        String line = (defect instanceof Defect ? String.valueOf(defect.getMessage()) : "a defect: " + defect)
                .replace('\n', ' ');
        try {
            new DurableFiles().write(state.resolve(DEFECT_FILE), Bytes.utf8(trace.toString()));
            return line + "; please report it, with the file " + state.resolve(DEFECT_FILE);
        } catch (IOException unwritable) {
            return line + "; please report it, with these lines:\n" + trace;
        }
    }

    public static void remove(Path state) throws IOException {
        Files.deleteIfExists(state.resolve(FILE));
    }

    /// @throws StartRefused if the node has ended because its cluster removed it
    public static void requireNotRemoved(Path state) throws StartRefused {
        if (isOfRemoval(state)) {
            throw new StartRefused(of(state).orElse("") + ": rm -r " + state);
        }
    }

    /// @return empty if there is none, or this user may not read it
    public static Optional<String> of(Path state) {
        try {
            return Optional.of(Files.readString(state.resolve(FILE)));
        } catch (IOException unknown) {
            return Optional.empty();
        }
    }

    /// When they were written; empty if there are none.
    public static Optional<FileTime> time(Path state) {
        try {
            return Optional.of(Files.getLastModifiedTime(state.resolve(FILE)));
        } catch (IOException none) {
            return Optional.empty();
        }
    }

    /// Whether the node has ended because it is no member any more.
    public static boolean isOfRemoval(Path state) {
        return of(state)
                .filter(words -> words.contains(" was removed from the cluster"))
                .isPresent();
    }
}
