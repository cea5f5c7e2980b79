package dev.lockstep.base.text;

import java.util.List;
import java.util.Locale;

/// Formats numbers, sizes, durations and lists of names for use in messages.
public final class Words {
    private static final List<String> SMALL =
            List.of("no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten");
    private static final List<String> SIZES = List.of("bytes", "KB", "MB", "GB", "TB", "PB");
    private static final long SECOND = 1_000;
    private static final long MINUTE = 60 * SECOND;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    private Words() {}

    /// Formats the numbers up to ten as words (0 is `no`), and larger numbers as digits.
    public static String number(long count) {
        return count >= 0 && count < SMALL.size() ? SMALL.get((int) count) : digits(count);
    }

    /// Formats a number with a space as the thousands separator.
    public static String digits(long count) {
        return String.format(Locale.ROOT, "%,d", count).replace(',', ' ');
    }

    /// Formats a count with a singular or plural noun, such as `1 file` or `1 204 files`.
    public static String count(long count, String thing) {
        return count(count, thing, thing + "s");
    }

    /// Formats a count with irregular forms, such as `1 copy is` or `1 204 copies are`.
    public static String count(long count, String one, String many) {
        return digits(count) + " " + (count == 1 ? one : many);
    }

    /// Formats a count without a thousands separator, for output that scripts may read.
    public static String plainCount(long count, String one, String many) {
        return count + " " + (count == 1 ? one : many);
    }

    /// Formats a duration in the largest unit that gives a value of at least 2, such as `119 seconds` or `3 days`.
    public static String duration(long millis) {
        if (millis >= 2 * DAY) {
            return count(millis / DAY, "day");
        }
        if (millis >= 2 * HOUR) {
            return count(millis / HOUR, "hour");
        }
        return millis >= 2 * MINUTE ? count(millis / MINUTE, "minute") : count(Math.max(1, millis / SECOND), "second");
    }

    /// Formats a size in powers of 1000, such as `55.3 MB`. The dashboard has the same rules in `format.js`.
    public static String bytes(long bytes) {
        if (bytes == 1) {
            return "1 byte";
        }
        double value = bytes;
        int unit = 0;
        while (value >= 999.5 && unit < SIZES.size() - 1) {
            value /= 1000;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 || value >= 99.95 ? "%.0f " : "%.1f ", value) + SIZES.get(unit);
    }

    /// Joins names as in a sentence: `a`, `a and b`, or `a, b and c`.
    public static String list(List<String> names) {
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }
}
