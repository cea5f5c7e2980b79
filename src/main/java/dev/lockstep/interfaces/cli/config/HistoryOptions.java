package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.text.Amount;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Options for the size of a node's history.
public final class HistoryOptions {
    private static final String AGE_KEY = "history-age";
    private static final String BYTES_KEY = "history-bytes";
    private static final String COUNT_KEY = "history-count";
    static final List<String> KEYS = List.of(AGE_KEY, BYTES_KEY, COUNT_KEY);

    private static final String AGE = "30d";
    /// As large as the folder.
    private static final String BYTES = "folder";

    private static final String COUNT = "100000";

    @Option(
            names = "--history-age",
            description =
                    "How long old versions are kept: a number with m, h, d or w (default: " + AGE + "; 0d: for ever).")
    private @Nullable String age;

    @Option(
            names = "--history-bytes",
            description = "Maximum size of all old versions on this node: a number with K, M, G or T (default: " + BYTES
                    + ", which is 10G plus the largest size of the folder within --history-age).")
    private @Nullable String bytes;

    @Option(
            names = "--history-count",
            description = "Maximum number of old versions (default: " + COUNT + " plus the number of files).")
    private @Nullable String count;

    /// By key of the configuration file; null for options that were not given.
    Map<String, @Nullable String> given() {
        Map<String, @Nullable String> values = new LinkedHashMap<>();
        values.put(AGE_KEY, age);
        values.put(BYTES_KEY, bytes);
        values.put(COUNT_KEY, count);
        return values;
    }

    static Retention retention(Settings settings) throws InvalidConfiguration {
        long seconds = settings.get(AGE_KEY, AGE, text -> Amount.seconds(text, 0));
        Duration age = seconds == 0 ? Retention.FOR_EVER : Duration.ofSeconds(seconds);
        long count = settings.get(COUNT_KEY, Integer.toString(Retention.COUNT_FLOOR), Amount::count);
        OptionalLong bytes = settings.get(
                BYTES_KEY,
                BYTES,
                text -> text.strip().equalsIgnoreCase(BYTES)
                        ? OptionalLong.empty()
                        : OptionalLong.of(Amount.bytes(text, 1)));
        // A file that only spells out the defaults sets no limit.
        boolean isCountAsFolder = !settings.has(COUNT_KEY) || (bytes.isEmpty() && count == Retention.COUNT_FLOOR);
        return new Retention(age, bytes.orElse(Retention.DEFAULT.bytesMax()), count, bytes.isEmpty(), isCountAsFolder);
    }

    /// As arguments for another process.
    ///
    /// @throws InvalidConfiguration if an option is invalid
    public List<String> arguments() throws InvalidConfiguration {
        Settings settings = new Settings();
        settings.addOptions(given());
        Retention _ = retention(settings);
        List<String> arguments = new ArrayList<>();
        settings.texts(KEYS).forEach((key, value) -> arguments.addAll(List.of("--" + key, value)));
        return arguments;
    }
}
