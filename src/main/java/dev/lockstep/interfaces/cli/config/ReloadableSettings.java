package dev.lockstep.interfaces.cli.config;

import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.RateLimits;
import dev.lockstep.interfaces.node.config.Tuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// The settings that a running node reads again: the rates whenever the configuration file is saved, the others only on
/// a reload, because a half-edited limit could remove history.
final class ReloadableSettings implements Tuning {
    static final String CHECK_EVERY = "30d";
    static final String UNDONE_AGE = "0d";
    static final List<String> KEYS = Stream.of(
                    HistoryOptions.KEYS, List.of(ConfigFile.CHECK_EVERY, ConfigFile.UNDONE_AGE), RateOptions.KEYS)
            .flatMap(List::stream)
            .toList();

    private final Path file;
    private final Reading reading;
    private final Settings atStart;

    // Changed under the lock of this object.
    private Settings loaded;
    private volatile Values values;
    private volatile RateLimits rates;

    /// Only the thread that asks for the rates uses it.
    private long savedMillis;

    /// Reads the settings anew.
    @FunctionalInterface
    interface Reading {
        Settings read() throws InvalidConfiguration;
    }

    ReloadableSettings(Settings atStart, Path file, Reading reading) throws InvalidConfiguration {
        this.file = file;
        this.reading = reading;
        this.atStart = atStart;
        this.loaded = atStart;
        this.values = values(atStart);
        this.rates = RateOptions.limits(atStart);
    }

    static Values values(Settings settings) throws InvalidConfiguration {
        return new Values(
                HistoryOptions.retention(settings),
                duration(settings, ConfigFile.CHECK_EVERY, CHECK_EVERY),
                duration(settings, ConfigFile.UNDONE_AGE, UNDONE_AGE));
    }

    private static Duration duration(Settings settings, String key, String usual) throws InvalidConfiguration {
        return settings.get(key, usual, text -> Duration.ofSeconds(Amount.seconds(text, 0)));
    }

    @Override
    public Values values() {
        return values;
    }

    @Override
    public RateLimits rates() {
        long millis = file.toFile().lastModified();
        if (millis != savedMillis && millis != 0) {
            savedMillis = millis;
            try {
                limit(RateOptions.limits(reading.read()));
            } catch (InvalidConfiguration mistake) {
                LogFormat.tell(mistake.getMessage() + "; the rates stay as they were");
            }
        }
        return rates;
    }

    private synchronized void limit(RateLimits read) {
        if (!read.equals(rates)) {
            LogFormat.tell("the rates have changed: " + RateOptions.text(read));
        }
        rates = read;
    }

    @Override
    public Reloaded reload() throws InvalidConfiguration {
        Settings now = reading.read();
        return take(now, values(now), RateOptions.limits(now));
    }

    private synchronized Reloaded take(Settings now, Values read, RateLimits limits) {
        Reloaded reloaded = new Reloaded(
                now.differences(loaded).filter(KEYS::contains).toList(),
                now.differences(atStart).filter(key -> !KEYS.contains(key)).toList());
        loaded = now;
        values = read;
        limit(limits);
        return reloaded;
    }
}
