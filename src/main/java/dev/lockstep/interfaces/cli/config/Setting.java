package dev.lockstep.interfaces.cli.config;

import dev.lockstep.disk.state.InvalidConfiguration;
import java.util.Locale;

/// One row of the [SettingsTable].
///
/// @param key         the key in the configuration file; the option and the environment variable are derived from
///     it
/// @param usual       the default as a user would write it; empty if there is none, or if it depends on the
///     machine
/// @param example     the value that the commented-out line in a new configuration file shows
/// @param description for `--help`, the manual and a new configuration file
public record Setting<T>(
        String key, TakesEffect takesEffect, String usual, String example, Parser<T> parser, String description) {

    /// When a change in the configuration file takes effect on a running node.
    public enum TakesEffect {
        ON_RESTART,
        ON_RELOAD,
        /// Within a second after the file is saved, without any command.
        ON_SAVE
    }

    @FunctionalInterface
    interface Parser<T> {
        T parse(SettingValue value) throws InvalidConfiguration;
    }

    static <T> Setting<T> withDefault(
            String key, TakesEffect takesEffect, String usual, Parser<T> parser, String description) {
        return new Setting<>(key, takesEffect, usual, usual, parser, description);
    }

    static <T> Setting<T> withExample(
            String key, TakesEffect takesEffect, String example, Parser<T> parser, String description) {
        return new Setting<>(key, takesEffect, "", example, parser, description);
    }

    String option() {
        return "--" + key;
    }

    /// Returns the name of the environment variable, such as `LOCKSTEP_HISTORY_AGE` for `history-age`.
    String variable() {
        return "LOCKSTEP_" + key.toUpperCase(Locale.ROOT).replace('-', '_');
    }

    boolean isReloadable() {
        return takesEffect != TakesEffect.ON_RESTART;
    }
}
