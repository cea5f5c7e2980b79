package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.replication.replica.core.Backlog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/// Tests which committed changes are placed without a reconciliation plan.
@Isolated // The observer of fail points is global.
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
        FailPoint.observe(null);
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
    void replacementsOfARunShareTheirWritesToTheIndex() throws IOException {
        List<String> names = IntStream.range(0, 50).mapToObj(i -> "old/" + i).toList();
        solo.peerCommits(names.stream().map(path -> put(path, "old")).toList(), "old");
        solo.awaitSettled();
        long writes = solo.index.writes();

        solo.peerCommits(names.stream().map(path -> put(path, "new")).toList(), "new");
        solo.until(() -> "new".equals(solo.files().get(names.getLast())));

        assertThat(solo.index.writes() - writes).isLessThan(5);
    }

    @Test
    void replacementsBehindOneThatFailsAreLeftToAPlan() throws IOException {
        List<Long> plansAtExchanges = new ArrayList<>();
        long plans = plans();
        FailPoint.observe(point -> {
            if (point == FailPoint.PLACING_RECORDED) {
                plansAtExchanges.add(plans());
            }
        });

        try (var _ = FileChannel.open(solo.folder.resolve("edited"), StandardOpenOption.WRITE)) {
            solo.peerCommits(List.of(put("edited", "new"), put("private", "new")), "new");
            solo.pass(Duration.ofSeconds(1));

            assertThat(solo.files()).containsEntry("edited", "old").containsEntry("private", "new");
            assertThat(plansAtExchanges).singleElement().isNotEqualTo(plans);
            assertThat(solo.names("staged")).noneMatch(name -> name.startsWith("place"));
        }
    }

    @Test
    void killInABatchOfReplacementsCausesNoChange() throws Exception {
        Map<String, String> expected = Map.of("edited", "new", "private", "new", "old/deleted", "new");
        FailPoint.observe(point -> {
            if (point == FailPoint.PLACING_RECORDED) {
                throw new CancellationException("killed");
            }
        });
        solo.peerCommits(
                expected.keySet().stream().map(path -> put(path, "new")).toList(), "new");
        assertThatThrownBy(solo::turn).hasMessageContaining("killed");
        assertThat(solo.names("staged")).hasSize(3);
        long logIndex = solo.logIndex();

        FailPoint.observe(null);
        solo.stop();
        solo.startAfterKill();
        solo.awaitSettled();

        assertThat(solo.files()).isEqualTo(expected);
        assertThat(solo.logIndex()).isEqualTo(logIndex);
        assertThat(solo.index.entries()).isEqualTo(4);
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

    @Test
    void largeFilesWithTheSameContentNeedNoPlan() throws IOException {
        String text = "x".repeat(Limits.INLINE_BYTES_MAX + 1);
        solo.contents().stage(SoloFolder.file(text).digest(), Bytes.utf8(text));
        long plans = plans();
        solo.peerCommits(List.of(put("first", text), put("second", text)));
        solo.pass(Duration.ofMillis(100));
        assertThat(solo.files()).containsEntry("first", text).containsEntry("second", text);
        assertThat(plans()).isEqualTo(plans);
    }

    @Test
    void logThatIsAheadOfTheFolderWaitsInsteadOfFillingTheHistory() throws Exception {
        solo.stop();
        solo.thresholds =
                new FolderReplica.Thresholds(true, Duration.ofHours(1), 1024, HeapBudget.LOCAL_CHANGES.bytes());
        solo.start();
        Bytes downloaded = Bytes.utf8("y".repeat(1 << 20));
        solo.contents().inline().add(Digest.of(downloaded), downloaded, Long.MAX_VALUE);
        String padding = "x".repeat(30_000);
        int files = 3 * HeapBudget.INCOMING_CONTENTS.bytes() / padding.length();
        List<Runnable> commits = IntStream.range(0, files)
                .mapToObj(i -> "old/" + i)
                .gather(Gatherers.windowFixed(16))
                .<Runnable>map(part -> {
                    List<Change> changes =
                            part.stream().map(path -> put(path, path + padding)).toList();
                    String[] texts = part.stream().map(path -> path + padding).toArray(String[]::new);
                    return () -> solo.peerCommits(changes, texts);
                })
                .toList();
        Thread log = Thread.ofPlatform().start(() -> commits.forEach(Runnable::run));
        solo.aroundTurn = turn -> {
            await().pollInterval(Duration.ofMillis(1))
                    .until(() -> !log.isAlive() || log.getState() == Thread.State.WAITING);
            turn.run();
        };
        solo.untilOtherThread(() -> !log.isAlive());
        assertThat(solo.names("history")).isEmpty();
        solo.awaitSettled();
        assertThat(solo.files()).hasSize(3 + files);
    }

    /// A program that rewrites one file after another causes a small commit for each of them.
    @Test
    void smallCommitsThatPileUpArePlacedInRuns() throws IOException {
        int files = 3000;
        AtomicInteger plannedMax = new AtomicInteger();
        Backlog backlog = solo.replica().paths().trees().backlog();
        solo.aroundTurn = turn -> {
            plannedMax.accumulateAndGet(
                    (int) backlog.incoming().size() - backlog.queue().size(), Math::max);
            turn.run();
        };
        try (var _ = FileChannel.open(solo.folder.resolve("edited"), StandardOpenOption.WRITE)) {
            solo.peerEdits("edited", "new");
            solo.pass(Duration.ofSeconds(1));
            slowDown();

            IntStream.range(0, files).forEach(i -> solo.peerCreates("old/" + i, "new"));
            solo.until(() -> solo.status().toPlace() == 1);
        }

        assertThat(solo.files()).hasSize(3 + files);
        assertThat(plannedMax).hasValueLessThan(files / 2);
    }

    @Test
    void savesBesideBulkWorkDoNotMakeATurnLong() throws IOException {
        solo.peerMakesDirectory("notes");
        solo.awaitSettled();
        slowDown();
        long begunNanos = solo.nowNanos();
        AtomicLong longestNanos = new AtomicLong();
        AtomicBoolean areSaved = new AtomicBoolean();
        solo.aroundTurn = turn -> {
            long beforeNanos = solo.nowNanos();
            turn.run();
            longestNanos.accumulateAndGet(solo.nowNanos() - beforeNanos, Math::max);
            if (solo.nowNanos() - begunNanos > Duration.ofSeconds(3).toNanos() && !areSaved.getAndSet(true)) {
                IntStream.range(0, 250).forEach(i -> solo.peerCreates("notes/" + i, "new"));
            }
        };

        IntStream.range(0, 1500)
                .mapToObj(i -> put("old/" + i, "new"))
                .gather(Gatherers.windowFixed(100))
                .forEach(changes -> solo.peerCommits(changes, "new"));
        solo.awaitSettled();

        assertThat(solo.files()).hasSize(3 + 1500 + 250);
        assertThat(Duration.ofNanos(longestNanos.get())).isLessThan(Duration.ofSeconds(2));
    }

    /// Makes each written file take 10 ms.
    private void slowDown() {
        FailPoint.observe(point -> {
            if (point == FailPoint.STAGING_WRITTEN) {
                solo.spend(Duration.ofMillis(10));
            }
        });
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
