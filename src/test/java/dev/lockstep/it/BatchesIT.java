package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;

/// Tests the transfer of medium-sized and large files between servers that authenticate each other with their
/// keys.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@EnabledIf("dev.lockstep.it.Servers#arePossible")
final class BatchesIT {
    private static final int FILES = 200;
    private static final String METRICS = "exec 3<>/dev/tcp/127.0.0.1/9001;"
            + " printf 'GET /metrics HTTP/1.0\\r\\nHost: 127.0.0.1:9001\\r\\n\\r\\n' >&3; cat <&3";
    private static final Pattern RECEIVED = Pattern.compile("batch received durable=\"(\\d+)\"");
    private static final Duration SOON = Duration.ofMinutes(1);

    @Test
    void manyFilesArriveEvenWhileAServerIsDisconnected() throws Exception {
        try (Servers servers = Servers.forLargeFiles(3)) {
            servers.server(2).logDetails();
            servers.server(3).logDetails();
            servers.startAll();
            save(servers.server(1).folder().resolve("first"));
            Servers.awaitSame(SOON, servers.server(1), servers.server(2), servers.server(3));
            assertThat(durableByBatch(servers.server(2)) + durableByBatch(servers.server(3)))
                    .isGreaterThanOrEqualTo(FILES);

            Files.write(servers.server(1).folder().resolve("large"), large());
            Servers.awaitSame(SOON, servers.server(1), servers.server(2), servers.server(3));
            for (int number = 1; number <= 3; number++) {
                assertThat(servers.server(number).shell(METRICS)).contains("\nlockstep_stream_fallbacks 0.0");
            }
            save(servers.server(1).folder().resolve("second"));
            servers.connect(servers.server(3), false);
            save(servers.server(2).folder().resolve("third"));
            Await.until(
                    "the connected servers have all files",
                    SOON,
                    () -> isWhole(servers.server(1), "third") && isWhole(servers.server(2), "second"));
            servers.connect(servers.server(3), true);
            Servers.awaitSame(SOON, servers.server(1), servers.server(2), servers.server(3));
        }
    }

    private static int durableByBatch(Server server) {
        return RECEIVED.matcher(server.log())
                .results()
                .mapToInt(line -> Integer.parseInt(line.group(1)))
                .sum();
    }

    /// Returns content that is large enough to be transferred over a dedicated stream.
    private static byte[] large() {
        byte[] content = new byte[20 << 20];
        new Random(1).nextBytes(content);
        return content;
    }

    private static void save(Path directory) throws IOException {
        Random random = new Random(directory.hashCode());
        Files.createDirectory(directory);
        for (int file = 0; file < FILES; file++) {
            byte[] content = new byte[40_000 + random.nextInt(100_000)];
            random.nextBytes(content);
            Files.write(directory.resolve("f" + file), content);
        }
    }

    private static boolean isWhole(Server server, String directory) {
        String[] names = server.folder().resolve(directory).toFile().list();
        return names != null && names.length == FILES;
    }
}
