package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests files in an ordered directory that are rewritten several times while the inotify queue is being drained, as
/// git does with `COMMIT_EDITMSG`. The version that was read may then be older than writes that are sorted before it.
final class RewrittenFilesTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        Files.createDirectory(solo.folder.resolve(".git"));
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void versionsDoNotWaitForWritesThatAreWaitingForThem(int count) throws IOException {
        List<String> files = List.of(".git/a", ".git/b").subList(0, count);
        for (String file : files) {
            Files.writeString(solo.folder.resolve(file), "initial");
        }
        solo.start();
        CompletableFuture<Void> drained = new CompletableFuture<>();
        solo.drain = () -> drained;
        rewrite(files, "1", "2");
        rewrite(files, "33", "444");
        drained.complete(null);
        solo.pass(Duration.ofSeconds(1));
        assertThat(files)
                .allSatisfy(file -> assertThat(solo.entry(file).content()).isEqualTo(SoloFolder.file("444")));
    }

    private void rewrite(List<String> files, String... versions) throws IOException {
        for (String version : versions) {
            for (String file : files) {
                Files.writeString(solo.folder.resolve(file), version);
                solo.replica().hint(new Hint.Dirty(RelativePath.of(file), Hint.Cause.MODIFIED));
                solo.replica().hint(new Hint.Dirty(RelativePath.of(file), Hint.Cause.CLOSED));
                solo.replica().hint(new Hint.Dirty(RelativePath.of(".git/index.lock"), Hint.Cause.DELETED));
            }
        }
        solo.turn();
    }
}
