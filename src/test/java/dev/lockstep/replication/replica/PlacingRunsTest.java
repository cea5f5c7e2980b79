package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which committed changes are placed without a reconciliation plan.
final class PlacingRunsTest {
    private SoloFolder solo;

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        Files.createDirectory(solo.folder.resolve("old"));
        for (String path : new String[] {"edited", "private", "old/deleted"}) {
            Files.writeString(solo.folder.resolve(path), "old");
        }
        solo.start();
        solo.pass(Duration.ofSeconds(1));
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void plainChangesNeedNoPlan() throws IOException {
        long plans = plans();
        Entry secret = solo.entry("private");
        Attributes narrowed = new Attributes(0600, secret.attributes().mtimeNanos());

        solo.peerMakesDirectory("new");
        solo.peerCreates("new/file", "new");
        solo.peerEdits("edited", "new");
        solo.peerCommits(
                Change.SetAttributes.between(secret.id(), new Attributes(0644, narrowed.mtimeNanos()), narrowed));
        solo.peerDeletes("old/deleted");
        solo.peerDeletes("old");
        solo.pass(Duration.ofMillis(100));

        assertThat(solo.files()).isEqualTo(Map.of("new/file", "new", "edited", "new", "private", "old"));
        assertThat(solo.folder.resolve("old")).doesNotExist();
        assertThat(requireNonNull(solo.recorded("private")).stamp().mode() & 0777)
                .isEqualTo(0600);
        assertThat(solo.status().placedIndex()).isEqualTo(solo.logIndex());
        assertThat(plans()).isEqualTo(plans);
    }

    @Test
    void editWithoutAnEventIsLeftToAPlanAndSurvives() throws IOException {
        Files.writeString(solo.folder.resolve("edited"), "mine");

        solo.peerEdits("edited", "theirs");
        solo.awaitSettled();

        assertThat(solo.files()).containsEntry("edited", "theirs").containsValue("mine");
    }

    @Test
    void fileThatStaysOpenDoesNotStopLaterChanges() throws IOException {
        try (var _ = FileChannel.open(solo.folder.resolve("edited"), StandardOpenOption.WRITE)) {
            solo.peerEdits("edited", "new");
            solo.peerCreates("later", "new");
            solo.pass(Duration.ofSeconds(1));

            assertThat(solo.files()).containsEntry("edited", "old").containsEntry("later", "new");
        }
        solo.awaitSettled();

        assertThat(solo.files()).containsEntry("edited", "new");
    }

    @Test
    void replacedVersionsOfARunAreInTheHistoryAfterTheTurn() throws IOException {
        solo.peerCommits(
                Stream.of("edited", "private").map(path -> put(path, "new")).toList(), "new");

        solo.until(() -> "new".equals(solo.files().get("private")));

        assertThat(solo.names("history"))
                .containsExactly(SoloFolder.file("old").digest().toString());
        assertThat(solo.names("staged")).isEmpty();
    }

    @Test
    void requestedCheckpointWaitsForRunsInsteadOfStagingTheirFiles() throws IOException {
        List<String> names = IntStream.range(0, 1000).mapToObj(i -> "old/" + i).toList();
        for (List<String> part :
                names.stream().gather(Gatherers.windowFixed(100)).toList()) {
            solo.peerCommits(part.stream().map(path -> put(path, path)).toList(), part.toArray(String[]::new));
        }

        CompletableFuture<Void> done = solo.replica().syncPoint(solo.logIndex());
        solo.until(() -> {
            assertThat(solo.names("staged")).isEmpty();
            return done.isDone();
        });

        assertThat(done).isCompleted();
        assertThat(solo.files()).containsKeys(names.toArray(String[]::new));
    }

    private Change put(String path, String text) {
        Optional<Entry> old = solo.catalog.read(view -> view.find(RelativePath.of(path)));
        return new Change.Put(
                solo.entryPath(path),
                old.map(Entry::id),
                old.map(Entry::revision).orElse(Revision.NONE),
                SoloFolder.file(text),
                new Attributes(0644, 0));
    }

    private long plans() {
        return solo.replica().paths().trees().backlog().plans();
    }
}
