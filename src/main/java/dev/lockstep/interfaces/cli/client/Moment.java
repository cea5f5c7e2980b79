package dev.lockstep.interfaces.cli.client;

import dev.lockstep.interfaces.cli.text.Amount;
import java.io.IOException;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Parses and formats points in time. Users may write a log index, or a time such as `13:00`, `2h`, `yesterday`,
/// `2026-12-21` or `2026-12-21T13:00`.
public final class Moment {
    private static final Pattern INDEX = Pattern.compile("\\d{1,18}");

    private static final Pattern OFFSET = Pattern.compile("(Z|[+-]\\d\\d:\\d\\d)$");
    private static final Clock HERE = Clock.system(ZoneId.systemDefault());
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
    private static final DateTimeFormatter DATE_AND_TIME =
            DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);

    private Moment() {}

    /// Formats a timestamp from the API as one word that [#parse] accepts. Returns `-` if the timestamp is null.
    public static String whole(@Nullable String time, ZoneId zone) {
        return time != null
                ? Instant.parse(time)
                        .truncatedTo(ChronoUnit.SECONDS)
                        .atZone(zone)
                        .format(DateTimeFormatter.ISO_OFFSET_DATE_TIME)
                : "-";
    }

    /// Parses a point in time like [#parse], but also accepts the name of a mark.
    ///
    /// @return a log index or an ISO 8601 time
    public static String of(String text, ApiClient client) throws IOException {
        try {
            return parse(text, HERE);
        } catch (IllegalArgumentException malformed) {
            return Marks.read(client).select(text.strip()).orElseThrow(() -> malformed);
        }
    }

    public static boolean isLogIndex(String text) {
        return INDEX.matcher(text).matches();
    }

    public static boolean isMoment(String text) {
        try {
            return !parse(text, HERE).isEmpty();
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    /// @return a log index or an ISO 8601 time, which are the forms that the API accepts
    /// @throws IllegalArgumentException if the text is invalid. The message contains valid examples.
    static String parse(String text, Clock clock) {
        String typed = text.strip().replaceFirst("^(\\d{4}-\\d\\d-\\d\\d) +", "$1T");
        return isLogIndex(typed) ? typed : time(typed, clock).toString();
    }

    /// Formats a timestamp from the API for display. The date is omitted if it is today.
    public static String shown(@Nullable String time) {
        if (time == null) {
            return "-";
        }
        ZonedDateTime at = Instant.parse(time).atZone(HERE.getZone());
        return (at.toLocalDate().equals(LocalDate.now(HERE)) ? TIME : DATE_AND_TIME).format(at);
    }

    /// Formats a time for a terminal, in a form that [#parse] accepts.
    public static String local(Instant time) {
        return DATE_AND_TIME.format(time.atZone(HERE.getZone()));
    }

    public static String local(long millis) {
        return millis != 0 ? local(Instant.ofEpochMilli(millis)) : "-";
    }

    public static String local(@Nullable String time) {
        return time != null ? local(Instant.parse(time)) : "-";
    }

    private static Instant time(String typed, Clock clock) {
        ZonedDateTime now = ZonedDateTime.now(clock);
        String word = typed.toLowerCase(Locale.ROOT);
        if (word.equals("today") || word.equals("yesterday")) {
            LocalDate day = now.toLocalDate().minusDays(word.equals("today") ? 0 : 1);
            return day.atStartOfDay(now.getZone()).toInstant();
        }
        try {
            if (typed.contains("T")) {
                return OFFSET.matcher(typed).find()
                        ? OffsetDateTime.parse(typed).toInstant()
                        : LocalDateTime.parse(typed).atZone(now.getZone()).toInstant();
            }
            if (typed.contains(":")) {
                ZonedDateTime today = now.with(LocalTime.parse(typed.length() == 4 ? "0" + typed : typed));
                return (today.isAfter(now) ? today.minusDays(1) : today).toInstant();
            }
            if (typed.contains("-")) {
                return LocalDate.parse(typed).atStartOfDay(now.getZone()).toInstant();
            }
            return now.toInstant().minusSeconds(Amount.seconds(typed.replaceFirst("(?i)\\s+ago$", ""), 0));
        } catch (DateTimeParseException | IllegalArgumentException malformed) {
            throw new IllegalArgumentException(
                    "not a point in time: " + typed + "; write it like 184221 (a log index), 13:00, 2h, yesterday or"
                            + " 2026-12-21T13:00, or use a name from `lockstep mark`",
                    malformed);
        }
    }
}
