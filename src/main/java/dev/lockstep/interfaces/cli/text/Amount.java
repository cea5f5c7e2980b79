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

    /// @param bare unit in seconds of a number without a unit; 0 if a unit is required
    public static long seconds(String text, long bare) {
        if (text.strip().endsWith("M")) {
            throw new IllegalArgumentException(
                    "M may be minutes or months: " + text + "; write it like 90min or 6 months");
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

    /// Units are powers of 1024, also when written as `G` or `GB`.
    ///
    /// @param bare unit in bytes of a number without a unit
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

    /// A rate in bytes a second. Bits are counted in powers of 1000, as the rates of lines are.
    public static long rate(String text) {
        String amount = text.strip().replaceFirst("(?i)\\s*/\\s*s(ec)?$", "");
        if (amount.matches(".*[\\d\\s][kKMG]b")) {
            throw new IllegalArgumentException("b may be bits or bytes: " + text + "; write it like 8Mbit or 1MB");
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

    /// @param factors returns 0 for unknown units
    private static long parse(String text, String what, String examples, ToLongFunction<String> factors) {
        Matcher matcher = FORM.matcher(text.strip());
        long factor = matcher.matches() ? factors.applyAsLong(matcher.group(3).toLowerCase(Locale.ROOT)) : 0;
        String fraction = factor == 0 ? null : matcher.group(2);
        if (factor == 0 || (fraction != null && (fraction.length() == 3 || factor == 1))) {
            // With three digits after it, the separator may mean thousands.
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

    /// For options in seconds that also accept a duration with a unit.
    public static final class Seconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return small(() -> seconds(text, 1));
        }
    }

    /// For options in MiB that also accept a size with a unit.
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
