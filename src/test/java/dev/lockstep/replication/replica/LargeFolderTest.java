package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests folders with many more files than the control loop keeps on the heap. The tests lower the limits of the
/// loop, so that a few hundred files are enough.
final class LargeFolderTest {
    private static final int WINDOW = 32;
    private static final int FILES = 10 * WINDOW;
    private static final FolderReplica.Thresholds SMALL_HEAP =
            new FolderReplica.Thresholds(true, Duration.ofHours(1), WINDOW, WINDOW << 12);

    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();
    private final List<String> paths = PeerFiles.paths("uploads", FILES, 20);
    private SoloFolder solo;
    private PeerFiles peer;

    @BeforeEach
    void prepare(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
        solo.thresholds = SMALL_HEAP;
        solo.seen = root -> FaultyRoot.of(root, faults);
        peer = new PeerFiles(solo);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    // --- from the catalog to the folder ---

    @Test
    void newNodeFetchesFilesInBatchesAndFetchesNoFileTwice() throws Exception {
        solo.start();
        peer.installSnapshot(paths);

        solo.answer(solo.replica().placed(solo.logIndex(), Set.of()));

        assertThat(solo.files().values()).containsExactlyElementsOf(paths);
        assertThat(peer.sent()).isEqualTo(FILES);
        assertThat(peer.requests()).isLessThan(FILES / 4);
    }

    @Test
    void oneTurnWritesOnlyAPartOfTheFilesThatAreReady() throws Exception {
        solo.start();
        IntStream.range(0, WINDOW).forEach(i -> solo.peerCreates("file" + i, "text " + i));
        solo.aroundTurn = turn -> {
            long before = solo.index.entries();
            turn.run();
            assertThat(solo.index.entries() - before).isLessThan(WINDOW / 4);
        };
        solo.turn();
        assertThat(solo.files()).hasSize(WINDOW);
    }

    @Test
    void downloadedFileDataDoesNotAccumulateInMemory() throws Exception {
        solo.start();
        peer.padding = 32_000;
        peer.installSnapshot(PeerFiles.paths("uploads", 600, 20));

        solo.answer(solo.replica().placed(solo.logIndex(), Set.of()));

        assertThat(peer.sent()).isEqualTo(600);
        assertThat(solo.contents().inline().between(-1, Long.MAX_VALUE)).hasSizeLessThan(450);
    }

    @Test
    void newNodeTransfersNothingIfItAlreadyHasAllFiles() throws Exception {
        write(paths);
        solo.launchBehind();
        solo.turn();
        peer.installSnapshot(paths);
        solo.replica().caughtUp();

        solo.awaitSettled();

        assertThat(solo.files().values()).containsExactlyElementsOf(paths);
        assertThat(peer.sent()).isZero();
        assertThat(solo.proposals()).isZero();
    }

    @Test
    void filesAwaitingDownloadAreReportedAsMissing() throws Exception {
        solo.start();
        peer.withheld.addAll(paths);
        peer.installSnapshot(paths);
        solo.pass(Duration.ofSeconds(3));

        assertThat(solo.status().toPlace()).isGreaterThanOrEqualTo(FILES);
        assertThat(solo.status().placedIndex()).isZero();
        assertThat(solo.answer(solo.replica().hasPlaced(solo.logIndex()))).isFalse();
        Set<EntryId> last = Set.of(solo.entry(paths.getLast()).id());
        assertThat(solo.answer(solo.replica().lacking(last, solo.logIndex()))).isEqualTo(last);
    }

    @Test
    void newRemoteFileDoesNotWaitForQueuedDownloads() throws Exception {
        solo.start();
        peer.withheld.addAll(paths);
        peer.installSnapshot(paths);
        solo.pass(Duration.ofSeconds(3));

        solo.peerCreates("letter", "urgent");
        solo.pass(Duration.ofMillis(100));

        assertThat(solo.files()).containsOnlyKeys("letter");
    }

    @Test
    void manySymlinksAreCreatedOnlyAfterTheirTargetDirectoryIsComplete() throws Exception {
        solo.start();
        solo.isLogCut = true;
        IntStream.range(0, 3 * WINDOW).forEach(i -> peer.link("link" + i, "uploads"));
        peer.installSnapshot(paths);
        forbidBeforeLastFile("link0");

        solo.awaitSettled();

        assertThat(solo.folder.resolve("link" + (3 * WINDOW - 1)).resolve("000/00000"))
                .exists();
    }

    @Test
    void unwritableFilesDoNotBlockOtherFilesOrTheSyncCommand() throws Exception {
        solo.peerMakesDirectory("open");
        solo.start();
        faults.set("mkdir", Errno.NO_SPACE);
        peer.installSnapshot(
                Stream.concat(paths.stream(), Stream.of("open/last")).toList());

        List<Problem> problems = solo.answer(solo.replica().placed(solo.logIndex(), Set.of()));

        assertThat(problems).extracting(Problem::path).containsExactly(RelativePath.of("uploads"));
        assertThat(solo.files()).containsOnlyKeys("open/last");
        faults.clear();
        solo.until(() -> solo.files().size() == FILES + 1);
    }

    @Test
    void nodeWritesAFileOnlyAfterAllPreviouslyCommittedFiles() throws Exception {
        solo.start();
        peer.withheld.add(paths.getFirst());
        paths.forEach(peer::commit);
        solo.pass(Duration.ofSeconds(3));
        solo.peerCreates("uploads/DONE", "done");
        forbidBeforeLastFile("uploads/DONE");
        solo.pass(Duration.ofSeconds(5));
        assertThat(solo.files()).doesNotContainKey("uploads/DONE");

        peer.withheld.clear();
        solo.awaitSettled();

        assertThat(solo.files()).hasSize(FILES + 1);
    }

    @Test
    void fileThatCannotBeDownloadedForAMinuteStopsBlockingNewFiles() throws Exception {
        solo.start();
        peer.withheld.add("uploads/lost");
        peer.commit("uploads/lost");
        solo.peerCreates("uploads/early", "early");
        solo.pass(Duration.ofSeconds(5));
        assertThat(solo.files()).isEmpty();

        solo.pass(Duration.ofMinutes(2));
        solo.peerCreates("uploads/late", "late");
        solo.pass(Duration.ofSeconds(5));

        assertThat(solo.files()).containsOnlyKeys("uploads/early", "uploads/late");
    }

    @Test
    void deletionsCommittedWhileTheNodeWasDownAreApplied() throws Exception {
        write(paths);
        solo.start();
        solo.stop();
        paths.forEach(solo::peerDeletes);

        solo.start();

        assertThat(solo.files()).isEmpty();
    }

    @Test
    void temporaryIndexRecordsAreRemovedAfterACrash() throws Exception {
        solo.start();
        peer.withheld.addAll(paths);
        peer.installSnapshot(paths);
        solo.pass(Duration.ofSeconds(1));
        assertThat(temporaryRecords()).isPositive();
        solo.stop();
        peer.withheld.clear();

        solo.start();

        assertThat(solo.files()).hasSize(FILES);
        assertThat(temporaryRecords()).isZero();
    }

    // --- from the folder to the catalog ---

    @Test
    void scanPausesWhileChangesCannotBeCommitted() throws Exception {
        write(PeerFiles.paths("uploads", 2_000, 20));
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        AtomicInteger read = new AtomicInteger();
        faults.atOpen(read::incrementAndGet);
        solo.launchBehind();
        solo.pass(Duration.ofSeconds(10));
        assertThat(read).hasValueLessThan(500);

        solo.replica().caughtUp();
        solo.awaitSettled();

        assertThat(entries()).isEqualTo(2_000 + 100 + 1);
    }

    @Test
    void scanFindsAddedEditedAndDeletedFilesInALargeDirectory() throws Exception {
        List<String> flat = PeerFiles.paths("flat", FILES, FILES);
        write(flat);
        solo.start();
        Files.delete(solo.folder.resolve(flat.get(7)));
        write(List.of("flat/000/new"));
        Files.writeString(solo.folder.resolve(flat.get(200)), "edited");

        solo.barrier(true);

        assertThat(entries()).isEqualTo(FILES + 2);
        assertThat(solo.recorded(flat.get(7))).isNull();
        assertThat(solo.entry("flat/000/new")).isNotNull();
        assertThat(solo.entry(flat.get(200)).content()).isEqualTo(SoloFolder.file("edited"));
    }

    @Test
    void syncCommandWaitsUntilAllLocalDeletionsAreCommitted() throws Exception {
        write(paths);
        solo.start();
        for (String path : paths) {
            Files.delete(solo.folder.resolve(path));
            solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.DELETED));
        }

        solo.barrier(false);

        assertThat(entries()).isEqualTo(FILES / 20 + 1);
    }

    @Test
    void largeMissingDirectoryCanBeRestored() throws Exception {
        solo.start();
        peer.installSnapshot(paths);
        solo.awaitSettled();
        solo.stop();
        Files.move(solo.folder.resolve("uploads"), solo.state.resolve("elsewhere"));

        solo.launch();
        solo.until(() -> solo.status().deletionsHalted() != null);
        assertThat(solo.status().missing()).isEqualTo(entries());
        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        assertThat(solo.files().values()).containsExactlyElementsOf(paths);
        assertThat(solo.proposals()).isZero();
    }

    @Test
    void filesKeepTheirIdsWhenReplacedByIdenticalCopies() throws Exception {
        write(paths);
        solo.start();
        List<EntryId> before = ids(paths);
        solo.stop();
        Files.move(solo.folder.resolve("uploads"), solo.state.resolve("elsewhere"));
        write(paths);

        solo.start();

        assertThat(ids(paths)).isEqualTo(before);
        assertThat(entries()).isEqualTo(FILES + FILES / 20 + 1);
    }

    @Test
    void manyRenamedFilesKeepTheirIds() throws Exception {
        write(paths);
        solo.start();
        List<EntryId> before = ids(paths);
        solo.stop();
        for (String path : paths) {
            Files.move(solo.folder.resolve(path), solo.folder.resolve(path + ".old"));
        }

        solo.start();

        assertThat(ids(paths.stream().map(path -> path + ".old").toList())).isEqualTo(before);
    }

    // --- renames of directories ---

    @Test
    void contentsOfARenamedDirectoryAreNotScannedAgain() throws Exception {
        write(paths);
        solo.start();
        solo.pass(Duration.ofSeconds(1));
        List<RelativePath> looks = new ArrayList<>();
        faults.atLook(looks::add);

        renameUploads();
        solo.barrier(false);
        solo.peerMoves("media", "pictures");
        solo.until(() -> Files.exists(solo.folder.resolve("pictures")));
        solo.replica().hint(new Hint.Moved(RelativePath.of("media"), RelativePath.of("pictures")));
        solo.barrier(false);

        assertThat(solo.entry("pictures/000/00000")).isNotNull();
        assertThat(looks).isNotEmpty().allMatch(path -> path.depth() <= 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void editIsDetectedEvenIfTheParentDirectoryIsThenRenamed(boolean isComparedBetween) throws Exception {
        write(paths);
        solo.start();
        solo.pass(Duration.ofSeconds(1));
        Files.writeString(solo.folder.resolve("uploads/003/00060"), "edited");
        solo.replica().hint(new Hint.Dirty(RelativePath.of("uploads/003/00060"), Hint.Cause.CLOSED));
        if (isComparedBetween) {
            CompletableFuture<Void> drained = new CompletableFuture<>();
            solo.drain = () -> drained;
            Files.move(solo.folder.resolve("uploads"), solo.folder.resolve("media"));
            solo.turn();
            solo.replica().hint(new Hint.Moved(RelativePath.of("uploads"), RelativePath.of("media")));
            drained.complete(null);
        } else {
            renameUploads();
        }

        solo.barrier(false);

        assertThat(solo.entry("media/003/00060").content()).isEqualTo(SoloFolder.file("edited"));
    }

    @Test
    void fileIsReplicatedAfterMovingOutOfAnIgnoredPath() throws Exception {
        Files.writeString(solo.folder.resolve(".lockstepignore"), "/uploads/000/cache\n");
        write(List.of("uploads/000/kept", "uploads/000/cache"));
        solo.start();
        solo.pass(Duration.ofSeconds(1));

        renameUploads();
        solo.barrier(false);

        assertThat(solo.entry("media/000/cache")).isNotNull();
    }

    // --- requests ---

    @Test
    void cancelledSyncCommandDoesNotStartAFolderScan() throws Exception {
        write(paths);
        solo.start();
        solo.pass(Duration.ofSeconds(1));
        List<RelativePath> looks = new ArrayList<>();
        faults.atLook(looks::add);

        solo.replica().barrier(true).cancel(false);
        solo.pass(Duration.ofSeconds(1));

        assertThat(looks).isEmpty();
    }

    @Test
    void requestedScanFindsChangesWithoutEventsAndDoesNotWaitForTheirCommit() throws Exception {
        write(paths);
        solo.start();
        solo.awaitSettled();
        var _ = solo.holdProposals();
        Files.writeString(solo.folder.resolve(paths.getLast()), "changed without an event");
        List<RelativePath> looks = new ArrayList<>();
        faults.atLook(looks::add);

        List<RelativePath> scanned = solo.answer(solo.replica().scan().thenApply(_ -> List.copyOf(looks)));

        assertThat(scanned).contains(RelativePath.of(paths.getFirst()), RelativePath.of(paths.getLast()));
        assertThat(solo.status().pending()).isEqualTo(1);
    }

    private void forbidBeforeLastFile(String path) {
        solo.aroundTurn = turn -> {
            turn.run();
            if (Files.exists(solo.folder.resolve(path), LinkOption.NOFOLLOW_LINKS)) {
                assertThat(solo.folder.resolve(paths.getLast())).exists();
            }
        };
    }

    private void renameUploads() throws IOException {
        Files.move(solo.folder.resolve("uploads"), solo.folder.resolve("media"));
        solo.replica().hint(new Hint.Moved(RelativePath.of("uploads"), RelativePath.of("media")));
    }

    private void write(List<String> some) throws IOException {
        for (String path : some) {
            Path file = solo.folder.resolve(path);
            Files.createDirectories(file.getParent());
            Files.writeString(file, path);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
            Files.setLastModifiedTime(file, FileTime.fromMillis(1000));
        }
    }

    private List<EntryId> ids(List<String> some) {
        return some.stream().map(path -> solo.entry(path).id()).toList();
    }

    private long entries() {
        return solo.catalog.read(Catalog.View::entries);
    }

    private int temporaryRecords() {
        AtomicInteger count = new AtomicInteger();
        solo.records.scan(new byte[] {'w'}, (_, _) -> count.incrementAndGet() > 0);
        return count.get();
    }
}
