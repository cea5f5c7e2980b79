package dev.lockstep.interfaces.cli.config;

import dev.lockstep.disk.state.InvalidConfiguration;
import java.util.Locale;

/// The definition of one setting in the [SettingsTable].
///
/// @param key the key in the configuration file; the names of the option and of the environment variable are
///     derived from it
/// @param usual the default value as a user would write it; empty if there is no default, or if the default
///     depends on the machine
/// @param example the sample value that a new configuration file shows in a commented-out line
/// @param description the text for `--help`, for the manual and for the comment in a new configuration file
public record Setting<T>(
        String key, TakesEffect takesEffect, String usual, String example, Parser<T> parser, String description) {
    /// Says when a change to the configuration file takes effect on a running node.
    public enum TakesEffect {
        ON_RESTART,
        ON_RELOAD,
        /// The change takes effect within seconds after the file is saved, without any command.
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
