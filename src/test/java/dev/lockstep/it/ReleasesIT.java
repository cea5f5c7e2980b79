package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// One node publishes releases of an application by switching a symlink, without running any Lockstep command.
/// Programs on all nodes read through the symlink. During each release, one node is killed.
/// `-Dlockstep.rounds=200` publishes 200 releases.
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class ReleasesIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final int RELEASES = Integer.getInteger("lockstep.rounds", 4);
    private static final List<String> FILES =
            IntStream.range(0, 30).mapToObj(i -> "page" + i).toList();
    private static final int LARGE_BYTES = 200_000;

    private final LocalCluster cluster = SHARED.cluster();
    private final Queue<String> seen = new ConcurrentLinkedQueue<>();
    private final AtomicLong reads = new AtomicLong();

    @Test
    void readingProgramsNeverSeeAPartlyPublishedRelease() throws Exception {
        Area area = SHARED.area();
        publish(area, 1);
        awaitRelease(area, 1);
        try (Rhythm _ = reader(area.on(1));
                Rhythm _ = reader(area.on(2));
                Rhythm _ = reader(area.on(3))) {
            for (int release = 2; release <= RELEASES; release++) {
                Node killed = cluster.node(2 + release % 2);
                killed.kill9();
                publish(area, release);
                killed.start();
                awaitRelease(area, release);
            }
        }
        assertThat(seen).isEmpty();
        assertThat(reads.get()).isGreaterThan(RELEASES);
    }

    private static void publish(Area area, int release) throws IOException {
        Path site = area.on(1).resolve("site");
        Path directory = Files.createDirectory(site.resolveSibling("site." + release));
        for (String file : FILES) {
            Files.writeString(directory.resolve(file), "release " + release);
        }
        Files.writeString(directory.resolve("large"), ("release " + release + "\n").repeat(LARGE_BYTES / 10));
        Path next = site.resolveSibling("site.next");
        Files.createSymbolicLink(next, directory.getFileName());
        Files.move(next, site, StandardCopyOption.ATOMIC_MOVE);
    }

    private void awaitRelease(Area area, int release) {
        for (Node node : cluster.nodes()) {
            Await.until(
                    "release " + release + " on " + node.id(),
                    Duration.ofMinutes(1),
                    () -> Files.readSymbolicLink(area.on(node).resolve("site")).endsWith("site." + release));
        }
    }

    private Rhythm reader(Path folder) {
        return Rhythm.start(Duration.ofMillis(5), Integer.MAX_VALUE, _ -> read(folder));
    }

    private void read(Path folder) {
        try {
            Path release = folder.resolve("site").toRealPath();
            String number = release.toString().substring(release.toString().lastIndexOf('.') + 1);
            for (String file : FILES) {
                require(Files.readString(release.resolve(file)).equals("release " + number), release, file);
            }
            require(Files.size(release.resolve("large")) >= LARGE_BYTES, release, "large");
            reads.incrementAndGet();
        } catch (IOException missing) {
            seen.add(missing.toString());
        }
    }

    private void require(boolean isWhole, Path release, String file) {
        if (!isWhole) {
            seen.add(release.resolve(file) + " is of another release");
        }
    }
}
