package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.effort.Effort;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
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

    /// Several waits in an ordered directory end after a minute, so a deadlock shows only as a delay.
    @ParameterizedTest
    @MethodSource("seeds")
    void directoryIsCommittedSoonAfterItsLastChange(int seed) throws IOException {
        Random random = new Random(seed);
        solo.start();
        CompletableFuture<Void> drained = new CompletableFuture<>();
        for (int step = 0; step < 60; step++) {
            changeAny(random);
            if (random.nextInt(3) == 0) {
                solo.pass(Duration.ofMillis(random.nextInt(30)));
            }
            if (random.nextInt(8) == 0) {
                drained.complete(null);
                CompletableFuture<Void> next = new CompletableFuture<>();
                solo.drain = () -> next;
                drained = next;
            }
        }
        solo.drain = () -> CompletableFuture.completedFuture(null);
        drained.complete(null);
        solo.pass(Duration.ofSeconds(5));
        assertThat(solo.status()).matches(ReplicaStatus::isSettled);
        solo.files()
                .forEach((file, text) -> assertThat(solo.entry(file).content()).isEqualTo(SoloFolder.file(text)));
    }

    /// The listed seeds have found deadlocks.
    static IntStream seeds() {
        return IntStream.concat(
                        IntStream.rangeClosed(1, Effort.of(10, 40, 2000)), IntStream.of(17, 29, 61, 149, 214, 337))
                .distinct();
    }

    private void changeAny(Random random) throws IOException {
        String file = ".git/f" + random.nextInt(5);
        String other = ".git/f" + random.nextInt(5);
        Path path = solo.folder.resolve(file);
        String text = random.nextInt(1000) + "x".repeat(random.nextInt(8));
        switch (Files.exists(path) ? random.nextInt(6) : 0) {
            case 1, 2 -> write(file, Files.readString(path) + text);
            case 3 -> {
                Files.delete(path);
                hint(file, Hint.Cause.DELETED);
            }
            case 4 -> {
                if (!other.equals(file)) {
                    Files.move(path, solo.folder.resolve(other), StandardCopyOption.ATOMIC_MOVE);
                    solo.replica().hint(new Hint.Moved(RelativePath.of(file), RelativePath.of(other)));
                }
            }
            default -> write(file, text);
        }
    }

    private void write(String file, String text) throws IOException {
        if (!Files.exists(solo.folder.resolve(file))) {
            hint(file, Hint.Cause.CREATED);
        }
        Files.writeString(solo.folder.resolve(file), text);
        hint(file, Hint.Cause.MODIFIED);
        hint(file, Hint.Cause.CLOSED);
    }

    private void hint(String file, Hint.Cause cause) {
        solo.replica().hint(new Hint.Dirty(RelativePath.of(file), cause));
    }

    private void rewrite(List<String> files, String... versions) throws IOException {
        for (String version : versions) {
            for (String file : files) {
                write(file, version);
                hint(".git/index.lock", Hint.Cause.DELETED);
            }
        }
        solo.turn();
    }
}
