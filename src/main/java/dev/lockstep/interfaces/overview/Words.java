package dev.lockstep.interfaces.overview;

import java.util.List;
import java.util.Locale;

/// Formats numbers and names for text.
final class Words {
    private static final List<String> SMALL =
            List.of("no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten");
    private static final List<String> SIZES = List.of("bytes", "KB", "MB", "GB", "TB", "PB");
    private static final long SECOND = 1_000;
    private static final long MINUTE = 60 * SECOND;
    private static final long HOUR = 60 * MINUTE;
    private static final long DAY = 24 * HOUR;

    private Words() {}

    /// Writes small numbers as words.
    static String number(long count) {
        return count >= 0 && count < SMALL.size() ? SMALL.get((int) count) : digits(count);
    }

    /// Separates thousands by a space.
    static String digits(long count) {
        return String.format(Locale.ROOT, "%,d", count).replace(',', ' ');
    }

    /// `1 file`, `1 204 files`.
    static String count(long count, String thing) {
        return digits(count) + " " + thing + (count == 1 ? "" : "s");
    }

    /// Uses the largest unit of which there are at least two.
    static String duration(long millis) {
        if (millis >= 2 * DAY) {
            return count(millis / DAY, "day");
        }
        if (millis >= 2 * HOUR) {
            return count(millis / HOUR, "hour");
        }
        return millis >= 2 * MINUTE ? count(millis / MINUTE, "minute") : count(Math.max(1, millis / SECOND), "second");
    }

    static String bytes(long bytes) {
        if (bytes == 1) {
            return "1 byte";
        }
        double value = bytes;
        int unit = 0;
        while (value >= 1000 && unit < SIZES.size() - 1) {
            value /= 1000;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 || value >= 100 ? "%.0f " : "%.1f ", value) + SIZES.get(unit);
    }

    /// `a`, `a and b`, `a, b and c`.
    static String list(List<String> names) {
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }
}
