package dev.lockstep.interfaces.cli.config;

import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.node.config.RateLimits;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The limits for the contents that cross far lines.
final class RateOptions {
    static final List<String> KEYS = List.of(ConfigFile.SEND_RATE, ConfigFile.RECEIVE_RATE);

    @Option(
            names = "--send-rate",
            description = "The most that this node sends to far servers, such as 8Mbit or 1MB (default: 0, no limit).")
    private @Nullable String send;

    @Option(names = "--receive-rate", description = "The same for the files that it receives from them.")
    private @Nullable String receive;

    /// By key of the configuration file; null for options that were not given.
    Map<String, @Nullable String> given() {
        Map<String, @Nullable String> given = new LinkedHashMap<>();
        given.put(ConfigFile.SEND_RATE, send);
        given.put(ConfigFile.RECEIVE_RATE, receive);
        return given;
    }

    static RateLimits limits(Settings settings) throws InvalidConfiguration {
        return new RateLimits(
                settings.get(ConfigFile.SEND_RATE, "0", RateOptions::rate),
                settings.get(ConfigFile.RECEIVE_RATE, "0", RateOptions::rate));
    }

    private static long rate(String text) {
        long rate = Amount.rate(text);
        if (rate > 0 && rate < RateLimits.BYTES_PER_SECOND_MIN) {
            throw new IllegalArgumentException("too low: " + text + "; the least is 128kbit, and 0 is no limit");
        }
        return rate;
    }

    static String text(RateLimits limits) {
        return "send " + text(limits.send()) + ", receive " + text(limits.receive());
    }

    private static String text(long rate) {
        return rate == 0 ? "without a limit" : Table.rate(rate);
    }
}
