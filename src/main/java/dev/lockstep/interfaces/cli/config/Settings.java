package dev.lockstep.interfaces.cli.config;

import dev.lockstep.disk.state.InvalidConfiguration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The values that the user has given for the settings of a node. The values come from the configuration file,
/// the environment and the options. A source that is added later overrides the earlier sources.
final class Settings {
    private final Map<Setting<?>, SettingValue> written = new LinkedHashMap<>();

    void add(ConfigFile file) {
        add(file::get, setting -> setting.key() + " in " + file.path(), true);
    }

    void addEnvironment() {
        add(setting -> System.getenv(setting.variable()), Setting::variable, true);
    }

    /// Adds only the variables that are valid for several nodes on one machine, which all inherit the same
    /// environment.
    void addSharedEnvironment() {
        add(
                setting -> SettingsTable.OF_ONE_NODE.contains(setting) ? null : System.getenv(setting.variable()),
                Setting::variable,
                true);
    }

    void addOptions(Map<Setting<?>, String> options) {
        add(options::get, Setting::option, false);
    }

    private void add(
            Function<Setting<?>, @Nullable String> source, Function<Setting<?>, String> origin, boolean isSaved) {
        for (Setting<?> setting : SettingsTable.ALL) {
            String text = source.apply(setting);
            if (text != null) {
                written.put(setting, new SettingValue(text, origin.apply(setting), isSaved));
            }
        }
    }

    boolean has(Setting<?> setting) {
        return written.containsKey(setting);
    }

    /// Parses the value of a setting, or its default if the user has given none.
    <T> T get(Setting<T> setting) throws InvalidConfiguration {
        return get(setting, setting.usual());
    }

    /// Like [#get(Setting)], for a setting whose default depends on the machine or on other settings.
    <T> T get(Setting<T> setting, String usual) throws InvalidConfiguration {
        return setting.parser().parse(written.getOrDefault(setting, SettingValue.byDefault(usual)));
    }

    /// Returns the value exactly as the user wrote it.
    Optional<String> text(Setting<?> setting) {
        return Optional.ofNullable(written.get(setting)).map(SettingValue::text);
    }

    /// Returns the settings whose text differs between this object and `other`. A setting that only one of the
    /// two contains counts as different.
    Stream<Setting<?>> differences(Settings other) {
        return SettingsTable.ALL.stream().filter(setting -> !text(setting).equals(other.text(setting)));
    }
}
