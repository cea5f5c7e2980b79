package dev.lockstep.interfaces.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class CommandsPageTest {
    @Test
    void generatedCommandsPageIsUpToDate() throws IOException {
        assertThat(Files.readString(Path.of("docs/commands.md")))
                .as("run: ./lockstep describe --markdown > docs/commands.md")
                .isEqualTo(CommandsPage.of(LockstepCommand.withAllCommands()));
    }
}
