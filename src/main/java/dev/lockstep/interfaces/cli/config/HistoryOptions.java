package dev.lockstep.interfaces.cli.config;

import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.node.config.Tuning;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/// The history limits as command-line options, for a command that starts nodes and forwards these options to
/// them.
public final class HistoryOptions {
    private final SettingOptions options = new SettingOptions();

    @Spec
    void addOptionsTo(CommandSpec command) {
        options.addTo(
                command, List.of(SettingsTable.HISTORY_AGE, SettingsTable.HISTORY_BYTES, SettingsTable.HISTORY_COUNT));
    }

    /// Returns the given options as arguments for another process.
    ///
    /// @throws InvalidConfiguration if an option is invalid
    public List<String> arguments() throws InvalidConfiguration {
        Settings settings = new Settings();
        settings.addOptions(options.given());
        Tuning.Values _ = ReloadableSettings.values(settings);
        List<String> arguments = new ArrayList<>();
        options.given().forEach((setting, value) -> arguments.addAll(List.of(setting.option(), value)));
        return arguments;
    }
}
