package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.node.config.RateLimits;
import dev.lockstep.interfaces.node.config.Tuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;

/// The settings that a running node can reload. The rate limits are applied whenever the configuration file is
/// saved. The other settings are applied only by `lockstep reload`, because saving a half-typed history limit
/// could otherwise delete old file versions.
final class ReloadableSettings implements Tuning {
    private final Path file;
    private final Reading reading;
    private final Settings atStart;

    // The following three fields are only written under the lock of this object.
    private Settings loaded;
    private volatile Values values;
    private volatile RateLimits rates;

    /// The mtime of the configuration file at the last read of the rate limits. Only the thread that calls
    /// [#rates] uses this field.
    private long savedMillis;

    /// Reads the settings again from their sources.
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
        this.rates = limits(atStart);
    }

    static Values values(Settings settings) throws InvalidConfiguration {
        return new Values(
                retention(settings),
                settings.get(SettingsTable.CHECK_EVERY),
                settings.get(SettingsTable.UNDONE_AGE),
                settings.get(SettingsTable.DATABASE_RATE));
    }

    private static Retention retention(Settings settings) throws InvalidConfiguration {
        Duration age = settings.get(SettingsTable.HISTORY_AGE);
        long count = settings.get(SettingsTable.HISTORY_COUNT);
        OptionalLong bytes = settings.get(SettingsTable.HISTORY_BYTES);
        // By default, the limit on the number of old versions grows with the folder. This must also apply if
        // the user has written the default limits into the configuration file.
        boolean isCountAsFolder =
                !settings.has(SettingsTable.HISTORY_COUNT) || (bytes.isEmpty() && count == Retention.COUNT_FLOOR);
        return new Retention(
                age.isZero() ? Retention.UNLIMITED_AGE : age,
                bytes.orElse(Retention.DEFAULT.bytesMax()),
                count,
                bytes.isEmpty(),
                isCountAsFolder);
    }

    static RateLimits limits(Settings settings) throws InvalidConfiguration {
        return new RateLimits(settings.get(SettingsTable.SEND_RATE), settings.get(SettingsTable.RECEIVE_RATE));
    }

    private static String text(long rate) {
        return rate == 0 ? "unlimited" : Table.rate(rate);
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
                limit(limits(reading.read()));
            } catch (InvalidConfiguration mistake) {
                LogFormat.tell(mistake.getMessage() + "; the previous rate limits remain in effect");
            }
        }
        return rates;
    }

    private synchronized void limit(RateLimits read) {
        if (!read.equals(rates)) {
            LogFormat.tell("the maximum transfer rates have changed: send " + text(read.send()) + ", receive "
                    + text(read.receive()));
        }
        rates = read;
    }

    @Override
    public Reloaded reload() throws InvalidConfiguration {
        Settings now = reading.read();
        return take(now, values(now), limits(now));
    }

    private synchronized Reloaded take(Settings now, Values read, RateLimits limits) {
        Reloaded reloaded = new Reloaded(
                now.differences(loaded)
                        .filter(Setting::isReloadable)
                        .map(Setting::key)
                        .toList(),
                now.differences(atStart)
                        .filter(setting -> !setting.isReloadable())
                        .map(Setting::key)
                        .toList());
        loaded = now;
        values = read;
        limit(limits);
        return reloaded;
    }
}
