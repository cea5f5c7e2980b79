package dev.lockstep.it;

import dev.lockstep.effort.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Creates files in directories that inotify does not watch yet. The nodes make no periodic full scan, because it
/// would hide a missed event.
@Timeout(value = 6, unit = TimeUnit.MINUTES)
final class NewDirectoriesIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster("-Dlockstep.rescanSeconds=86400");

    private static final Duration SOON = Duration.ofMinutes(3);

    private final LocalCluster cluster = SHARED.cluster();

    @Test
    void filesInNewlyCreatedDirectoriesAreNotMissed() throws Exception {
        int rounds = Effort.of(500, 2000);
        Area area = SHARED.area();
        for (int round = 0; round < rounds; round++) {
            Path directory = Files.createDirectories(area.on(1).resolve("a" + round + "/b/c/d"));
            Files.writeString(directory.resolve("f"), "x" + round);
        }
        cluster.awaitSame(SOON);
        for (int round = 0; round < rounds; round++) {
            area.assertContent("a" + round + "/b/c/d/f", "x" + round);
        }
    }

    /// A tree is moved into the folder, and more files are created in it immediately afterwards.
    @Test
    void watcherDetectsNewFilesRightAfterADirectoryMove() throws Exception {
        Area area = SHARED.area();
        Path outside = Files.createDirectory(cluster.home().resolve("outside-" + area.name()));
        for (int round = 0; round < 20; round++) {
            Shell.in(
                    outside, """
                    mkdir -p t/a/b/c t/e
                    for i in 1 2 3 4 5 6 7 8 9; do echo $i > t/a/b/$i; done
                    mv t '%s/t%d' && echo late > '%s/t%d/a/b/c/late' && mkdir '%s/t%d/a/new' && echo x > '%s/t%d/a/new/x'
                    """.formatted(area.on(1), round, area.on(1), round, area.on(1), round, area.on(1), round));
        }
        cluster.awaitSame(SOON);
        for (int round = 0; round < 20; round++) {
            area.assertContent("t" + round + "/a/b/c/late", "late\n");
            area.assertContent("t" + round + "/a/b/9", "9\n");
            area.assertContent("t" + round + "/a/new/x", "x\n");
        }
    }
}
