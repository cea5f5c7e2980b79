package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the first steps of the README with three real nodes. This is the only integration test that `./test`
/// runs without options.
final class DemoIT {
    @TempDir
    private Path home;

    @Test
    void syncAllCommandWaitsUntilEveryNodeHasTheSavedFiles() throws Exception {
        byte[] large = new SelfDescribing("node1", 1, 2_000_000).bytes();
        try (Demo _ = Demo.start(home)) {
            Files.writeString(home.resolve("data/node1/hello.txt"), "Hello World!");
            Files.write(home.resolve("data/node1/large"), large);

            Shell.Ended synced = Launch.command(home, "sync", "--all");

            assertThat(synced.code()).as(synced.output()).isZero();
            for (Path folder : new Path[] {home.resolve("data/node2"), home.resolve("data/node3")}) {
                assertThat(folder.resolve("hello.txt")).hasContent("Hello World!");
                assertThat(folder.resolve("large")).hasBinaryContent(large);
            }
            List<String> ports = Files.readAllLines(home.resolve("data/.lockstep/cluster")).stream()
                    .map(line -> line.replaceAll(".*=", ""))
                    .toList();
            assertThat(Launch.command(home, "demo", "--raft-port", ports.get(1), "--http-port", ports.get(2))
                            .output())
                    .contains("a demo is already running in data (pid ");
        }
    }
}
