package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Files of one server appear on the others in the order in which they were closed.
final class OrderIT {
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.inThisJvm();

    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int FILES = 1000;

    @Test
    void markAfterACopyComesLast() throws Exception {
        Area area = SHARED.area();
        Path source = SHARED.cluster().home().resolve("source");
        for (int i = 0; i < FILES; i++) {
            Path directory = Files.createDirectories(source.resolve("d" + i / 100));
            Files.write(directory.resolve("f" + i), new SelfDescribing("n1", i, i % 50 == 0 ? 200_000 : 900).bytes());
        }
        for (int round = 0; round < Effort.of(2, 20); round++) {
            String copy = "copy" + round;
            Shell.in(area.on(1), "cp -r %s %s; touch %2$s/DONE".formatted(source, copy));
            Path there = area.on(2 + round % 2).resolve(copy);
            Await.until("the mark is there", SOON, () -> Files.exists(there.resolve("DONE")));
            assertThat(files(there)).isEqualTo(FILES + 1);
        }
    }

    /// The segment needs a transfer, while the playlist travels in the log.
    @Test
    void newPlaylistComesAfterItsSegment() throws Exception {
        Area area = SHARED.area();
        for (int i = 0; i < 10; i++) {
            area.write(SHARED.cluster().node(1), i + ".ts", new SelfDescribing("n1", i, 2_000_000).bytes());
            area.write(SHARED.cluster().node(1), i + ".m3u8", i + ".ts");
            Path playlist = area.on(3).resolve(i + ".m3u8");
            Await.until("the playlist is there", SOON, () -> Files.exists(playlist));
            assertThat(area.on(3).resolve(i + ".ts")).hasSize(2_000_000);
        }
    }

    private static long files(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(Files::isRegularFile).count();
        }
    }
}
