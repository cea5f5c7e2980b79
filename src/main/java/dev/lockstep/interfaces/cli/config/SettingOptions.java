package dev.lockstep.interfaces.cli.config;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.ISetter;
import picocli.CommandLine.Model.OptionSpec;

/// Adds command-line options for a list of settings to a command, and collects the values that the user passes.
final class SettingOptions {
    private final Map<Setting<?>, String> given = new LinkedHashMap<>();

    void addTo(CommandSpec command, List<Setting<?>> settings) {
        for (Setting<?> setting : settings) {
            String lastWord = setting.key().substring(setting.key().lastIndexOf('-') + 1);
            String usual = setting.usual().isEmpty() ? "" : " Default: " + setting.usual() + ".";
            command.addOption(OptionSpec.builder(setting.option())
                    .type(String.class)
                    .paramLabel("<" + lastWord + ">")
                    .description(setting.description() + usual)
                    .hasInitialValue(false)
                    .setter(setter(setting))
                    .build());
        }
    }

    private ISetter setter(Setting<?> setting) {
        return new ISetter() {
            @Override
            public <T> T set(T value) {
                if (value instanceof String text) {
                    put(setting, text);
                }
                return value;
            }
        };
    }

    void put(Setting<?> setting, String text) {
        given.put(setting, text);
    }

    boolean has(Setting<?> setting) {
        return given.containsKey(setting);
    }

    Map<Setting<?>, String> given() {
        return Collections.unmodifiableMap(given);
    }
}
