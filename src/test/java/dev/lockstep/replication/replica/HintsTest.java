package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.Hints;
import dev.lockstep.replication.watch.Hint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HintsTest {
    private static final int MANY = 20_000;

    @TempDir
    Path home;

    private static Hint hint(int number) {
        return new Hint.Dirty(RelativePath.of("f" + number), Hint.Cause.CLOSED);
    }

    /// The control loop must not process all queued events at once. Otherwise a node with events for a million
    /// files would process no commits for a long time, not even the commits of its own proposals.
    @Test
    void controlLoopAnswersRequestsWhileManyFileEventsAreQueued() throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.start();
            for (int i = 0; i < MANY; i++) {
                solo.replica().hint(hint(i));
            }
            CompletableFuture<ReplicaStatus> afterOneTurn =
                    solo.replica().status().thenComposeAsync(_ -> solo.replica().status(), solo.workers());
            assertThat(solo.answer(afterOneTurn).pending()).isGreaterThan(MANY / 4);
        } finally {
            solo.close();
        }
    }

    /// The scan of a new directory reads the files in it before the inotify events for those files arrive.
    @Test
    void filesInANewDirectoryAreProposedTogether() throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.start();
            CompletableFuture<Void> drained = new CompletableFuture<>();
            solo.drain = () -> drained;
            List<RelativePath> files = IntStream.range(0, 50)
                    .mapToObj(number -> RelativePath.of("new/" + number))
                    .toList();
            Files.createDirectory(solo.folder.resolve("new"));
            for (RelativePath file : files) {
                Files.writeString(solo.folder.resolve(file.toString()), "text of " + file);
            }
            solo.pass(Duration.ofMillis(100));
            solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("new")));
            solo.pass(Duration.ofMillis(100));
            int before = solo.proposals();

            files.forEach(file -> solo.replica().hint(new Hint.Dirty(file, Hint.Cause.CLOSED)));
            drained.complete(null);

            solo.until(
                    () -> solo.catalog.read(view -> view.find(files.getLast())).isPresent());
            assertThat(solo.proposals() - before).isBetween(1, 2);
        } finally {
            solo.close();
        }
    }

    @Test
    void tooManyQueuedInotifyEventsCauseAFullScan() {
        Hints hints = new Hints();
        for (int i = 0; i < 2 * MANY; i++) {
            assertThat(hints.add(hint(i))).isEqualTo(i == 0);
        }
        int kept = hints.size() - 33;
        assertThat(kept)
                .as("the hints before the request for a scan and the next 32 saves")
                .isBetween(MANY, MANY * 5 / 4);
        assertThat(hints.take(kept - 1)).hasSize(kept - 1).startsWith(hint(0));
        assertThat(hints.take(100))
                .startsWith(hint(kept - 1), new Hint.DirtySubtree(RelativePath.ROOT))
                .hasSizeLessThan(50);
        assertThat(hints.take(10)).isEmpty();
    }
}
