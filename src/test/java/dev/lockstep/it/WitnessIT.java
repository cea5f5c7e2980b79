package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests a cluster of two servers and a witness. `scripts/tests/two_servers.py` covers the other failure
/// scenarios.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class WitnessIT {
    @Test
    void restartedServerCatchesUpFromTheWitnessAlone() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        try (Servers servers = Servers.with(3)) {
            Server one = servers.server(1);
            Server two = servers.server(2);
            Server witness = servers.server(3);
            one.start("init", "--folder", one.folder().toString());
            two.join(one.invite());
            witness.begin(witness.joining(one.invite(), "--witness"));
            witness.awaitLine("this node votes as a witness, and has no folder");

            two.kill();
            Files.writeString(one.folder().resolve("letter"), "small");
            Files.writeString(one.folder().resolve("picture"), "large".repeat(100_000));
            one.done("sync");
            assertThat(witness.run("restore", "letter").output()).contains("server3 is a witness");
            one.kill();
            two.start("node");

            Await.untilAsserted("both files arrive", Duration.ofMinutes(1), () -> {
                assertThat(two.folder().resolve("letter")).hasContent("small");
                assertThat(two.folder().resolve("picture")).hasSize(500_000);
            });
            assertThat(witness.folder()).isDirectoryNotContaining("glob:**letter");
        }
    }
}
