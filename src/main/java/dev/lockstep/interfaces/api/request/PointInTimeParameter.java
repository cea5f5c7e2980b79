package dev.lockstep.interfaces.api.request;

import dev.lockstep.history.query.Changes;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// Parses a request parameter that specifies a point in time, either as a log index or as an RFC 3339 time.
public final class PointInTimeParameter {
    private PointInTimeParameter() {}

    /// Converts the parameter `at` to a log index, which is -1 if the history does not reach back to that time.
    public static OptionalLong at(ApiCall call, Changes changes) throws AdmissionControl.Busy, InterruptedException {
        String text = call.request().getParameter("at");
        return text == null
                ? OptionalLong.empty()
                : OptionalLong.of(logIndex(call, changes, "at", text).orElse(-1));
    }

    /// Returns whether a valid parameter is a time, and not a log index or absent.
    public static boolean isTime(@Nullable String text) {
        return text != null && !ApiCall.isNumber(text);
    }

    /// Converts the parameter to a log index. The search for a time reads the journal, and is therefore subject
    /// to admission control.
    ///
    /// @param name the name of the parameter, for the error message
    /// @return the given log index, or the log index of the last change before the given time. The result is
    ///     empty if the journal does not reach back to that time.
    /// @throws IllegalArgumentException if the text is neither a log index nor a time
    public static OptionalLong logIndex(ApiCall call, Changes changes, String name, String text)
            throws AdmissionControl.Busy, InterruptedException {
        if (ApiCall.isNumber(text)) {
            return OptionalLong.of(Long.parseLong(text));
        }
        try {
            Instant time = Instant.parse(text);
            return call.load().inTurn(() -> changes.before(time));
        } catch (DateTimeParseException malformed) {
            throw new IllegalArgumentException(
                    name + " must be a log index or a time such as 2026-12-21T13:00:00Z, not '" + text + "'",
                    malformed);
        }
    }
}
