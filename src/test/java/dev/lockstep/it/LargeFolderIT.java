package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A server with a heap of 112 MB joins a cluster that has a very large folder. The server has to install a
/// snapshot and fetch many files. A soak run uses a million files.
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class LargeFolderIT {
    private static final int FILES = Effort.of(30_000, 1_000_000);
    private static final int FILE_BYTES = Effort.of(8_000, 700);
    private static final int IN_DIRECTORY = 200;
    private static final Duration PATIENCE = Duration.ofMinutes(Effort.of(10, 60));

    @Test
    void newServerBecomesReadyAfterReceivingAllFiles() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        try (Servers servers = Servers.forLargeFiles(2)) {
            Server one = servers.server(1);
            Server two = servers.server(2);
            write(one.folder().resolve("uploads"));
            one.start("init", "--folder", one.folder().toString());
            await("the files are committed", () -> one.run("sync").code() == 0, one);

            two.beginToJoin(one.invite());
            await("the newcomer is ready", () -> isReady(two), one, two);

            assertThat(count(two.folder())).isEqualTo(FILES);
            assertThat(two.shell("diff -rq shared ../server1/shared")).isEmpty();
            assertThat(metric(two, "lockstep_snapshot_index")).isPositive();
            assertThat(metric(two, "lockstep_loop_longest_task_seconds")).isPositive();

            two.shell("mv shared/uploads shared/media && rm -r shared/media/0");
            await("the changes have arrived", () -> two.run("sync", "--all").code() == 0, one, two);
            assertThat(count(one.folder().resolve("media"))).isEqualTo(FILES - FILES / 10);
        }
    }

    private static void write(Path top) throws IOException {
        Random random = new Random(1);
        byte[] content = new byte[FILE_BYTES];
        for (int i = 0; i < FILES; i++) {
            Path directory = top.resolve(i / (FILES / 10) + "/" + i / IN_DIRECTORY);
            if (i % IN_DIRECTORY == 0) {
                Files.createDirectories(directory);
            }
            random.nextBytes(content);
            Files.write(directory.resolve("photo-" + i + ".jpg"), content);
        }
    }

    private static void await(String fact, Callable<Boolean> holds, Server... running) {
        Awaitility.await(fact)
                .atMost(PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .pollInSameThread()
                .until(() -> {
                    for (Server server : running) {
                        assertThat(server.isAlive()).as(server::log).isTrue();
                    }
                    return holds.call();
                });
    }

    private static long count(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(".jpg")).count();
        }
    }

    private static boolean isReady(Server server) throws IOException, InterruptedException {
        return get(server, "readyz").startsWith("ready");
    }

    private static double metric(Server server, String name) throws IOException, InterruptedException {
        return get(server, "metrics")
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    private static String get(Server server, String route) throws IOException, InterruptedException {
        return server.shell("curl --silent --noproxy '*' http://127.0.0.1:9001/" + route);
    }
}
