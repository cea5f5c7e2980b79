package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that bulk work is done in slices, and that a save below the same top-level directory passes it.
final class BulkSchedulingTest {
    private static final String NOTE = "site/notes/today";
    private static final String MARKER = "site/tree/DONE";
    private static final FolderReplica.Thresholds SMALL_WINDOW =
            new FolderReplica.Thresholds(true, Duration.ofHours(1), 128, 1 << 20);

    private List<String> paths = PeerFiles.paths("site/tree", 2500, 50);
    private SoloFolder solo;

    @BeforeEach
    void prepare(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        write(NOTE, "old");
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void saveIsProposedAheadOfACopyButAMarkerIsNot() throws IOException {
        for (String path : paths) {
            Files.createDirectories(solo.folder.resolve(path).getParent());
        }
        solo.start();
        CompletableFuture<Void> majority = solo.holdProposals();
        for (String path : paths) {
            save(path);
        }
        solo.pass(Duration.ofSeconds(3));
        save(NOTE);
        save(MARKER);
        solo.pass(Duration.ofMillis(100));
        majority.complete(null);
        solo.barrier(false);

        assertThat(committedBefore(NOTE)).isLessThan(paths.size() / 2);
        assertThat(committedBefore(MARKER)).isEqualTo(paths.size());
    }

    @Test
    void saveIsPlacedAheadOfACopyButAMarkerIsNot() throws IOException {
        solo.start();
        solo.aroundTurn = turn -> {
            long before = placed();
            turn.run();
            solo.spend(Duration.ofSeconds(1));
            assertThat(placed() - before)
                    .as("files in one turn")
                    .isLessThanOrEqualTo(before == 0 ? BulkWork.CHANGES_MIN + 256 : 256);
            if (solo.recorded(MARKER) != null) {
                assertThat(placed()).isEqualTo(paths.size());
            }
            if (before < 1500 && placed() >= 1500) {
                solo.peerCreates("site/notes/new", "new");
                solo.peerCreates(MARKER, "done");
            } else if (before >= 1500) {
                assertThat(solo.folder.resolve("site/notes/new"))
                        .as("in the next turn")
                        .exists();
            }
        };

        peerCopies(50);

        solo.until(() -> solo.recorded(MARKER) != null);
    }

    @Test
    void periodicScanWaitsUntilTheBulkWorkOfAnotherNodeHasEnded() throws IOException {
        solo.thresholds = new FolderReplica.Thresholds(
                true, Duration.ofMinutes(1), FolderReplica.Thresholds.USUAL.windowMax(), 1 << 20);
        solo.start();
        solo.pass(Duration.ofSeconds(59));
        write(NOTE, "edited without an event");

        peerCopies(50);
        solo.pass(Duration.ofMillis(1500));

        assertThat(placed()).isEqualTo(paths.size());
        assertThat(solo.entry(NOTE).content()).isEqualTo(SoloFolder.file("old"));
        solo.until(() -> solo.entry(NOTE).content().equals(SoloFolder.file("edited without an event")));
    }

    @Test
    void bulkWorkDoesNotPassAnEarlierFileThatIsStillBeingFetched() throws IOException {
        solo.thresholds = SMALL_WINDOW;
        PeerFiles peer = new PeerFiles(solo);
        peer.withheld.add("site/tree/000/first");
        solo.start();
        paths = PeerFiles.paths("site/tree", 100, 100);

        peer.commit("site/tree/000/first");
        peerCopies(10);
        solo.pass(Duration.ofSeconds(1));

        assertThat(placed()).isZero();
        peer.withheld.clear();
        solo.until(() -> placed() == paths.size());
    }

    @Test
    void treeThatIsLargerThanTheWindowIsRemovedInSlices() throws IOException {
        startWithTree();
        solo.aroundTurn = turn -> {
            long before = placed();
            turn.run();
            assertThat(before - placed()).as("files in one turn").isLessThanOrEqualTo(SMALL_WINDOW.windowMax() / 4);
        };

        peerDeletesTree();
        solo.answer(solo.replica().placed(solo.logIndex(), Set.of()));

        assertInHistory();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 100, 250})
    void deletedTreeReachesTheHistoryDespiteAKill(int removed) throws Exception {
        startWithTree();
        solo.aroundTurn = turn -> {
            if (paths.size() - placed() >= removed) {
                throw new CancellationException();
            }
            turn.run();
        };
        peerDeletesTree();
        assertThatThrownBy(() -> solo.pass(Duration.ofSeconds(1))).isInstanceOf(CancellationException.class);
        assertThat(solo.names("history")).hasSizeLessThan(paths.size());
        for (String path : paths) {
            assertThat(solo.contents().has(SoloFolder.file(path).digest()))
                    .as(path)
                    .isTrue();
        }
        int proposals = solo.proposals();

        solo.stop();
        solo.aroundTurn = Runnable::run;
        solo.startAfterKill();

        assertInHistory();
        assertThat(solo.proposals()).isEqualTo(proposals);
    }

    @Test
    void editWithoutAnEventSurvivesInALargeDeletedTree() throws IOException {
        startWithTree();
        write(paths.getLast(), "mine");

        peerDeletesTree();
        solo.pass(Duration.ofSeconds(10));
        solo.awaitSettled();

        assertThat(solo.files()).containsOnlyKeys(NOTE, paths.getLast()).containsValue("mine");
    }

    @Test
    void smallTreeIsDeletedInOneCommitAlthoughAProposalIsPending() throws IOException {
        paths = paths.subList(0, 100);
        for (String path : paths) {
            write(path, path);
        }

        solo.start();
        int proposals = solo.proposals();
        CompletableFuture<Void> majority = solo.holdProposals();
        CompletableFuture<Void> events = new CompletableFuture<>();
        solo.drain = () -> events;

        try (Stream<Path> tree = Files.walk(solo.folder.resolve("site/tree"))) {
            for (Path one : tree.toList().reversed()) {
                Files.delete(one);
                solo.replica()
                        .hint(new Hint.Dirty(
                                RelativePath.of(solo.folder.relativize(one).toString()), Hint.Cause.DELETED));
            }
        }
        solo.pass(Duration.ofSeconds(1));
        Files.createDirectory(solo.folder.resolve("other"));
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("other")));
        solo.pass(Duration.ofSeconds(1));
        events.complete(null);
        solo.pass(Duration.ofSeconds(1));
        majority.complete(null);
        solo.barrier(false);

        assertThat(solo.proposals() - proposals)
                .as("the new directory and the deletion")
                .isEqualTo(2);
    }

    @Test
    void filesThatReplaceOthersAreProposedBeforeAllAreRead() throws IOException {
        paths = paths.subList(0, 1500);
        for (String path : paths) {
            write(path, "old");
        }
        solo.start();
        int proposals = solo.proposals();
        for (String path : paths) {
            save(path + ".new");
            Files.move(solo.folder.resolve(path + ".new"), solo.folder.resolve(path), StandardCopyOption.ATOMIC_MOVE);
            solo.replica().hint(new Hint.Moved(RelativePath.of(path + ".new"), RelativePath.of(path)));
        }

        AtomicInteger turns = new AtomicInteger();
        solo.aroundTurn = turn -> {
            turns.addAndGet(solo.proposals() == proposals ? 1 : 0);
            turn.run();
            solo.spend(Duration.ofMillis(150));
        };
        solo.until(() -> solo.proposals() > proposals);

        assertThat(turns).as("turns, each of which reads 256 files").hasValueLessThan(4);
    }

    @Test
    void periodicScanWaitsForBulkWorkButOnlyForOneMorePause() throws IOException {
        write(".git/HEAD", "");
        solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofSeconds(5), 8192, 16 << 20);
        solo.start();
        write(NOTE, "no event");
        // Without a flush of the events, the changes in an ordered directory stay pending.
        solo.drain = CompletableFuture::new;
        for (int i = 0; i < BulkWork.CHANGES_MIN; i++) {
            save(".git/" + i);
        }

        solo.pass(Duration.ofSeconds(9));
        assertThat(solo.entry(NOTE).content()).isEqualTo(SoloFolder.file("old"));
        solo.pass(Duration.ofSeconds(6));
        assertThat(solo.entry(NOTE).content()).isEqualTo(SoloFolder.file("no event"));
    }

    private void peerCopies(int filesInCommit) {
        paths.stream()
                .gather(Gatherers.windowFixed(filesInCommit))
                .forEach(files -> solo.peerCommits(
                        files.stream()
                                .<Change>map(path -> new Change.Put(
                                        solo.entryPath(path),
                                        Optional.empty(),
                                        Revision.NONE,
                                        SoloFolder.file(path),
                                        new Attributes(0644, 0)))
                                .toList(),
                        files.toArray(String[]::new)));
    }

    private void startWithTree() throws IOException {
        paths = paths.subList(0, 300);
        for (String path : paths) {
            write(path, path);
        }
        solo.thresholds = SMALL_WINDOW;
        solo.start();
    }

    /// Deletes the tree in several commits, as another node proposes an `rm -r`.
    private void peerDeletesTree() {
        Entry top = solo.entry("site/tree");
        List<Change.Expected> whileTopExists =
                List.of(new Change.Expected(solo.entryPath("site/tree"), Optional.of(top.id()), top.revision()));
        Stream.concat(
                        paths.stream(),
                        paths.stream()
                                .map(path -> RelativePath.of(path).parent().toString())
                                .distinct())
                .<Change>map(path -> new Change.Conditional(whileTopExists, List.of(deletion(path))))
                .gather(Gatherers.windowFixed(50))
                .forEach(solo::peerCommits);
        solo.peerCommits(deletion("site/tree"));
    }

    private Change deletion(String path) {
        Entry entry = solo.entry(path);
        return new Change.Delete(entry.id(), entry.revision(), solo.entryPath(path));
    }

    private void assertInHistory() throws IOException {
        assertThat(solo.folder.resolve("site/tree")).doesNotExist();
        assertThat(solo.names("history"))
                .containsAll(paths.stream()
                        .map(path -> SoloFolder.file(path).digest().toString())
                        .toList());
    }

    private long placed() {
        return paths.stream()
                .filter(path -> Files.exists(solo.folder.resolve(path)))
                .count();
    }

    private long committedBefore(String later) {
        Revision revision = solo.entry(later).revision();
        assertThat(solo.entry(later).content()).isEqualTo(SoloFolder.file(later));
        return paths.stream()
                .filter(path -> solo.entry(path).revision().compareTo(revision) < 0)
                .count();
    }

    private void save(String path) throws IOException {
        write(path, path);
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED));
    }

    private void write(String path, String text) throws IOException {
        Files.createDirectories(solo.folder.resolve(path).getParent());
        Files.writeString(solo.folder.resolve(path), text);
    }
}
