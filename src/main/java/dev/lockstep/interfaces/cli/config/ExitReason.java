package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.failure.ErrorCode;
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

/// Stores the reason why a node exited or could not start, for example because it was removed from its cluster.
/// The reason is kept in the state directory, so that commands can show it later.
public final class ExitReason {
    private static final String FILE = "ended";
    private static final String DEFECT_FILE = "defect";
    /// Separates the reason from its [ErrorCode], which older versions do not store.
    private static final String CODE = "\ncode=";

    private ExitReason() {}

    public static void keep(Path state, Throwable cause) {
        if (cause instanceof StateDirectory.InUse) {
            return;
        }
        ErrorCode code = ErrorCode.of(cause);
        try {
            new DurableFiles().write(state.resolve(FILE), Bytes.utf8(cause.getMessage() + CODE + code.text()));
        } catch (IOException unwritable) {
            // This failure can be ignored, because the reason is also in the log.
        }
    }

    /// Stores the stack trace of a programming error. The file survives restarts, so that the user can attach it
    /// to a bug report.
    ///
    /// @return a one-line message that names the error and the file; if the file cannot be written, the message
    ///     includes the stack trace instead
    public static String keepDefect(Path state, Throwable defect) {
        StringWriter trace = new StringWriter().append("lockstep " + Build.TEXT + "\n");
        defect.printStackTrace(new PrintWriter(trace));
        String line = (defect instanceof Defect ? String.valueOf(defect.getMessage()) : "a defect: " + defect)
                .replace('\n', ' ');
        try {
            new DurableFiles().write(state.resolve(DEFECT_FILE), Bytes.utf8(trace.toString()));
            return line + "; please report this bug and attach the file " + state.resolve(DEFECT_FILE);
        } catch (IOException unwritable) {
            return line + "; please report this bug and include these lines:\n" + trace;
        }
    }

    public static void remove(Path state) throws IOException {
        Files.deleteIfExists(state.resolve(FILE));
    }

    /// Checks that the node was not removed from its cluster.
    ///
    /// @throws StartRefused if the node exited because it was removed
    public static void requireNotRemoved(Path state) throws StartRefused {
        if (isOfRemoval(state)) {
            throw new StartRefused(of(state).orElse("") + ": rm -r " + state);
        }
    }

    /// Returns the stored reason, or an empty result if none is stored or this user may not read the file.
    public static Optional<String> of(Path state) {
        return read(state).map(text -> text.split(CODE, 2)[0]);
    }

    private static Optional<String> read(Path state) {
        try {
            return Optional.of(Files.readString(state.resolve(FILE)));
        } catch (IOException unknown) {
            return Optional.empty();
        }
    }

    /// Returns the time at which the reason was stored, or an empty result if there is no reason.
    public static Optional<FileTime> time(Path state) {
        try {
            return Optional.of(Files.getLastModifiedTime(state.resolve(FILE)));
        } catch (IOException none) {
            return Optional.empty();
        }
    }

    public static boolean isOfRemoval(Path state) {
        String[] parts = read(state).orElse("").split(CODE, 2);
        // Releases up to 1.1.0 stored only the message.
        return parts.length == 2
                ? ErrorCode.parse(parts[1]) == ErrorCode.REMOVED
                : parts[0].contains(" was removed from the cluster");
    }
}
