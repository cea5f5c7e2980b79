package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Name;
import java.util.regex.Pattern;

/// Recognizes the renames that rotate log files. Programs that read logs continuously rely on two properties of
/// such a rename. The renamed file keeps its inode, and no other file temporarily takes the name of the log.
public final class Rotation {
    /// Matches a counter, or a part of a date or time.
    private static final Pattern NUMBER = Pattern.compile("[._-][0-9][0-9T:]*");

    private static final Pattern LOG = Pattern.compile("(^|[._-])log($|[._-])");

    private Rotation() {}

    /// Decides whether a rename is a log rotation. Examples are `app.log` to `app.log.1`, `app.log-20260101` or
    /// `app-2026-01-01.log`, and `app.log.1` to `app.log.2`. Adding any other suffix to the name of a log file is
    /// a rotation too. The exception is `~`, which editors use for backups.
    public static boolean is(Name from, Name to) {
        String before = from.toString();
        String after = to.toString();
        if (LOG.matcher(before).find() && after.startsWith(before)) {
            return after.length() > before.length() && !after.endsWith("~");
        }
        long numbers = NUMBER.matcher(after).results().count();
        return !before.equals(after)
                && numbers >= Math.max(1, NUMBER.matcher(before).results().count())
                && NUMBER.matcher(before)
                        .replaceAll("")
                        .equals(NUMBER.matcher(after).replaceAll(""));
    }
}
