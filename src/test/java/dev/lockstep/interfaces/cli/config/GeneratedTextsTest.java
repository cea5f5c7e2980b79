package dev.lockstep.interfaces.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Checks that the files which are generated from the [SettingsTable] are up to date.
final class GeneratedTextsTest {
    @Test
    void settingsPageOfTheManualIsUpToDate() throws IOException {
        assertThat(Files.readString(Path.of("docs/settings.md")))
                .as("run: ./lockstep describe --settings > docs/settings.md;"
                        + " ./lockstep describe --markdown > docs/commands.md")
                .isEqualTo(SettingsTexts.page());
    }

    @Test
    void packagedConfigurationFileIsUpToDate() throws IOException {
        assertThat(Files.readString(Path.of("src/dist/lockstep.toml")))
                .as("run: ./lockstep describe --config-file > src/dist/lockstep.toml")
                .isEqualTo(SettingsTexts.configurationFile());
    }

    @Test
    void everyDeclaredSettingIsInTheListOfAllSettings() throws IllegalAccessException {
        List<Object> declared = new ArrayList<>();
        for (Field field : SettingsTable.class.getDeclaredFields()) {
            if (field.getType() == Setting.class) {
                declared.add(field.get(null));
            }
        }
        assertThat(declared).isNotEmpty().containsExactlyInAnyOrderElementsOf(SettingsTable.ALL);
    }
}
