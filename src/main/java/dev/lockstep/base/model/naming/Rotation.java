package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Name;
import java.util.regex.Pattern;

/// Recognizes the renames by which logs are rotated. Followers and shippers depend on them: the old file must keep its
/// inode, and no other file may pass through the name of the log.
public final class Rotation {
    /// A count, or a part of a date or time.
    private static final Pattern NUMBER = Pattern.compile("[._-][0-9][0-9T:]*");

    private static final Pattern LOG = Pattern.compile("(^|[._-])log($|[._-])");

    private Rotation() {}

    /// True for `app.log.1`, `app.log-20260101` or `app-2026-01-01.log` after `app.log`, for `app.log.2` after
    /// `app.log.1`, and for any suffix after the name of a log, except the tilde of an editor's backup.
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
