package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.edit.WriteResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests moving, creating and deleting paths over HTTP in the folder of a real node.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class PathResourcesIT {
    @TempDir
    private Path home;

    private LoneNode node;

    @BeforeEach
    void start() throws Exception {
        node = new LoneNode(home);
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
    }

    private int status(String method, String path, String body) throws IOException, InterruptedException {
        int status = node.ask(method, path, body).statusCode();
        node.sync();
        return status;
    }

    @Test
    void movingAPathNeverOverwritesAnExistingTarget() throws Exception {
        node.write("a/one", "a/two", "b");
        assertThat(status("POST", "/v1/move/a", "{\"to\": \"new/c\"}")).isEqualTo(204);
        assertThat(node.folder().resolve("new/c/two")).hasContent("a/two");
        assertThat(node.folder().resolve("a")).doesNotExist();
        assertThat(status("POST", "/v1/move/b", "{\"to\": \"new/c/one\"}")).isEqualTo(409);
        assertThat(status("POST", "/v1/move/b", "{\"to\": \"b/b\"}")).isEqualTo(409);
        assertThat(status("POST", "/v1/move/nothing", "{\"to\": \"x\"}")).isEqualTo(404);
        assertThat(status("POST", "/v1/move/b", "{\"to\": \"../x\"}")).isEqualTo(400);
        assertThat(node.folder().resolve("b")).hasContent("b");
    }

    @Test
    void recursiveDeletionStopsWhenThePreconditionFails() throws Exception {
        node.write("d/e/file");
        AtomicInteger asked = new AtomicInteger();
        Optional<WriteResult> result = node.paths()
                .deleteDirectory(
                        RelativePath.of("d"), _ -> asked.getAndIncrement() == 0, node.sync(), Duration.ofMinutes(1));
        assertThat(result).containsInstanceOf(WriteResult.Stale.class);
        node.sync();
        assertThat(node.folder().resolve("d/e")).isEmptyDirectory();
    }

    @Test
    void deletionThatFinishesAfterItsTimeLimitReportsSuccess() throws Exception {
        node.write("d/e/file");
        long until = node.sync();
        Callable<Optional<WriteResult>> delete =
                () -> node.paths().deleteDirectory(RelativePath.of("d"), _ -> true, until, Duration.ZERO);

        assertThat(delete.call()).as("after d/e/file").isEmpty();
        assertThat(delete.call()).as("after d/e").isEmpty();
        assertThat(delete.call()).as("after d").containsInstanceOf(WriteResult.Done.class);
        assertThat(delete.call()).containsInstanceOf(WriteResult.Missing.class);
    }

    @Test
    void directoryCanBeCreatedAndDeletedRecursively() throws Exception {
        assertThat(status("PUT", "/v1/directories/d/e", "")).isEqualTo(204);
        assertThat(node.folder().resolve("d/e")).isEmptyDirectory();
        assertThat(status("PUT", "/v1/directories/d", "")).isEqualTo(409);

        node.write(IntStream.range(0, 40)
                .mapToObj(i -> "d/" + i % 3 + "/" + i % 5 + "/file" + i)
                .toArray(String[]::new));
        long seen = node.json("/v1/list/d").path("index").asLong();
        node.write("d/1/later");
        assertThat(node.ask("DELETE", "/v1/directories/d?until=" + seen, "").body())
                .contains("d/1/later was changed in the meantime, so it was not deleted");
        node.sync();
        assertThat(node.folder().resolve("d/1/later")).exists();

        assertThat(status("DELETE", "/v1/directories/d", "")).isEqualTo(204);
        assertThat(node.folder().resolve("d")).doesNotExist();
        assertThat(node.json("/v1/deleted")
                        .path("deletions")
                        .get(0)
                        .path("files")
                        .asLong())
                .isEqualTo(41);
        assertThat(status("DELETE", "/v1/directories/d", "")).isEqualTo(404);
        assertThat(status("DELETE", "/v1/directories/", "")).isEqualTo(400);
        assertThat(Files.isDirectory(node.folder())).isTrue();
    }
}
