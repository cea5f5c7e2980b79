package dev.lockstep.interfaces.cli.hooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class HookServiceTest {
    /// The node's unit can be starting for hours, and a notification has to be sent during that time, too.
    @Test
    void unitNeitherWaitsForTheNodeNorTimesOutWithoutIt() throws IOException {
        assertThat(Files.readAllLines(Path.of("src/dist/lockstep-hooks.service")))
                .noneMatch(line -> line.matches("(After|Requires|Requisite|BindsTo)=.*lockstep\\.service.*"))
                .contains("TimeoutStartSec=infinity");
    }
}
