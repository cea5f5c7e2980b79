package dev.lockstep.interfaces.api.request;

import dev.lockstep.history.query.Changes;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/// A moment in a request: a log index, or a time as in RFC 3339.
public final class MomentParameter {
    private static final Pattern LOG_INDEX = Pattern.compile("\\d{1,18}");

    private MomentParameter() {}

    /// @param name of the parameter, for the message
    /// @return the log index of the last change before the time; empty if it is no longer known
    /// @throws IllegalArgumentException if the text is neither an index nor a time
    public static OptionalLong logIndex(Changes changes, String name, String text) {
        if (LOG_INDEX.matcher(text).matches()) {
            return OptionalLong.of(Long.parseLong(text));
        }
        try {
            return changes.before(Instant.parse(text));
        } catch (DateTimeParseException malformed) {
            throw new IllegalArgumentException(
                    name + " is a log index, or a time such as 2026-12-21T13:00:00Z, not '" + text + "'", malformed);
        }
    }
}
