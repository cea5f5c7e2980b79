package dev.lockstep.interfaces.cli.text;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Locale;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Parses durations, sizes and counts as people write them: `30d`, `4 weeks`, `10G`, `1.5 TiB`, `100 000`. All
/// methods throw [IllegalArgumentException] for invalid text, with examples in the message.
public final class Amount {
    private static final Pattern FORM =
            Pattern.compile("(\\d{1,3}(?:[ _]\\d{3})+|\\d{1,18})(?:[.,](\\d{1,9}))?\\s*(\\p{L}*)\\.?");

    private Amount() {}

    /// Parses a duration and returns it in seconds.
    ///
    /// @param bare the default unit in seconds, used if the text has no unit; 0 if a unit is required
    public static long seconds(String text, long bare) {
        if (text.strip().endsWith("M")) {
            throw new IllegalArgumentException(
                    "the unit M is ambiguous (minutes or months): " + text + "; write it like 90min or 6 months");
        }
        return parse(text, "a duration", "30d, 12h or 4w", unit -> switch (unit) {
            case "" -> bare;
            case "s", "sec", "secs", "second", "seconds" -> 1;
            case "m", "min", "mins", "minute", "minutes" -> 60;
            case "h", "hr", "hrs", "hour", "hours" -> 3_600;
            case "d", "day", "days" -> 86_400;
            case "w", "week", "weeks" -> 604_800;
            case "month", "months" -> 2_592_000;
            case "y", "year", "years" -> 31_536_000;
            default -> 0;
        });
    }

    /// Parses a size and returns it in bytes. Units are powers of 1024, even if they are written as `G` or `GB`.
    ///
    /// @param bare the default unit in bytes, used if the text has no unit
    public static long bytes(String text, long bare) {
        return parse(text, "a size", "500M, 10G or 1T", unit -> switch (unit) {
            case "" -> bare;
            case "b", "byte", "bytes" -> 1;
            case "k", "kb", "kib" -> 1L << 10;
            case "m", "mb", "mib" -> 1L << 20;
            case "g", "gb", "gib" -> 1L << 30;
            case "t", "tb", "tib" -> 1L << 40;
            default -> 0;
        });
    }

    /// Parses a transfer rate and returns it in bytes per second. Units of bits are powers of 1000, as is usual
    /// for network bandwidth.
    public static long rate(String text) {
        String amount = text.strip().replaceFirst("(?i)\\s*/\\s*s(ec)?$", "");
        if (amount.matches(".*[\\d\\s][kKMG]b")) {
            throw new IllegalArgumentException(
                    "the unit b is ambiguous (bits or bytes): " + text + "; write it like 8Mbit or 1MB");
        }
        return parse(amount, "a rate", "8Mbit, 500kbit or 1MB", unit -> switch (unit) {
            case "" -> amount.equals("0") ? 1 : 0;
            case "kbit", "kbps" -> 125;
            case "mbit", "mbps" -> 125_000;
            case "gbit", "gbps" -> 125_000_000;
            case "kb", "kib" -> 1L << 10;
            case "mb", "mib" -> 1L << 20;
            case "gb", "gib" -> 1L << 30;
            default -> 0;
        });
    }

    public static long count(String text) {
        return parse(text, "a number", "100000", unit -> unit.isEmpty() ? 1 : 0);
    }

    /// @param factors returns the multiplier for a unit, or 0 if the unit is unknown
    private static long parse(String text, String what, String examples, ToLongFunction<String> factors) {
        Matcher matcher = FORM.matcher(text.strip());
        long factor = matcher.matches() ? factors.applyAsLong(matcher.group(3).toLowerCase(Locale.ROOT)) : 0;
        String fraction = factor == 0 ? null : matcher.group(2);
        if (factor == 0 || (fraction != null && (fraction.length() == 3 || factor == 1))) {
            // Reject a number such as `1.500`, because the dot or comma could also be a thousands separator.
            throw new IllegalArgumentException("not " + what + ": " + text + "; write it like " + examples);
        }
        String digits = matcher.group(1).replaceAll("\\D", "") + (fraction == null ? "" : "." + fraction);
        try {
            return new BigDecimal(digits)
                    .multiply(BigDecimal.valueOf(factor))
                    .setScale(0, RoundingMode.CEILING)
                    .longValueExact();
        } catch (ArithmeticException tooLarge) {
            throw new IllegalArgumentException("too large: " + text, tooLarge);
        }
    }

    /// Converts the value of an option to seconds. The value is a number of seconds, or a duration with a unit.
    public static final class Seconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return small(() -> seconds(text, 1));
        }
    }

    /// Converts the value of an option to MiB. The value is a number of MiB, or a size with a unit.
    public static final class Mebibytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return small(() -> (bytes(text, 1 << 20) + (1 << 20) - 1) >> 20);
        }
    }

    private static int small(LongSupplier amount) {
        try {
            return Math.toIntExact(amount.getAsLong());
        } catch (IllegalArgumentException malformed) {
            throw new TypeConversionException(String.valueOf(malformed.getMessage()));
        } catch (ArithmeticException tooLarge) {
            throw new TypeConversionException("too large");
        }
    }
}
