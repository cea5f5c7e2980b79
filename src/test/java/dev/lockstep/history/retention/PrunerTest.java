package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Retention;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.space.InsufficientSpace;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.RunningTime;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PrunerTest {
    private static final Retention ALL = new Retention(Duration.ofDays(1), 1L << 40, 1_000);
    private static final int BLOCK = 4096;
    private static final Retention LOW_FLOOR = new Retention(Duration.ofDays(1), 2 * BLOCK, 2, true, true);
    /// After this time, a new file version may be pruned to free space, but has not reached `history-age` yet.
    private static final Duration SOON = Duration.ofMinutes(10);

    @TempDir
    Path directory;

    private final long startMillis = System.currentTimeMillis();
    private final Edited edited = new Edited();

    private CompletableFuture<Boolean> compared = CompletableFuture.completedFuture(true);
    private SmallDisk disk;
    private NativeFolderRoot state;
    private NativeFolderRoot folder;
    private RocksIndexStore index;
    private ContentStore store;
    private boolean isSyncingFailing;
    private boolean isOnlyHolder;
    private Duration later = SOON;
    private LongFunction<Duration> age = sinceNanos ->
            Duration.between(Instant.EPOCH.plusNanos(sinceNanos), Instant.now().plus(later));

    @BeforeEach
    void open() throws IOException {
        for (String part : List.of("state/staged", "state/history", "folder")) {
            Files.createDirectories(directory.resolve(part));
        }
        state = NativeFolderRoot.open(directory.resolve("state"));
        folder = NativeFolderRoot.open(directory.resolve("folder"));
        index = RocksIndexStore.open(directory.resolve("index"));
        disk = new SmallDisk(state, 1L << 40);
        store = new ContentStore(
                disk.root(),
                ContentStore.STAGED,
                ContentStore.HISTORY,
                folder,
                new FolderIndex(index),
                InstantSource.system());
        // File timestamps lag behind the clock by up to one kernel tick, so wait for the next tick.
        // Otherwise, a new file content could seem older than the `ContentStore`, and would be treated as
        // left over from an earlier run.
        Instant opened = Instant.now();
        Path probe = directory.resolve("probe");
        Awaitility.await()
                .pollInterval(Duration.ofMillis(1))
                .until(() -> Files.getLastModifiedTime(Files.writeString(probe, "now"))
                        .toInstant()
                        .isAfter(opened));
    }

    @AfterEach
    void close() throws IOException {
        index.close();
        folder.close();
        state.close();
    }

    private Pruner pruner(Retention retention) {
        Pruner pruner = new Pruner(
                edited.catalog,
                store,
                new FolderIndex(index),
                () -> retention,
                new Pruner.Holds(
                        new AwaitedContents(edited.catalog, store.inFolder(), () -> compared),
                        () -> isSyncingFailing,
                        contents -> isOnlyHolder ? Set.copyOf(contents) : Set.of()),
                () -> Instant.now().plus(later),
                sinceNanos -> age.apply(sinceNanos));
        store.setReclaimer(pruner);
        return pruner;
    }

    /// Returns the time for the next change, which is one second after the previous change.
    private long nextMillis() {
        return startMillis + 1_000L * edited.catalog.appliedIndex();
    }

    private static String text(String name, int version) {
        return (name + " " + version + " ").repeat(BLOCK).substring(0, BLOCK);
    }

    /// Writes versions of a file at intervals of one second, and adds all but the last version to the history.
    private void change(String name, int times) throws IOException {
        for (int i = 0; i <= times; i++) {
            edited.write(name, text(name, i), nextMillis());
            if (i < times) {
                store.keepHistory(Edited.digest(text(name, i)), Edited.bytes(text(name, i)));
            }
        }
    }

    /// Some file systems report no size: ramfs, tmpfs without a size limit, and some FUSE file systems.
    @Test
    void diskIsNotConsideredFullIfItReportsZeroCapacity() throws IOException {
        change("a", 5);
        disk.sizeBytes = 0;
        Pruner pruner = pruner(ALL);
        pruner.reclaimSpace(0);
        assertThat(store.old().after(null, 10_000)).hasSize(5);
        assertThat(pruner.hasFreeSpaceHalved()).isFalse();
    }

    private void delete(String name, int last) throws IOException {
        edited.delete(name, nextMillis());
        store.keepHistory(Edited.digest(text(name, last)), Edited.bytes(text(name, last)));
    }

    private List<Integer> kept(String name, int of) {
        return IntStream.range(0, of)
                .filter(i -> Files.exists(directory.resolve("state/history/" + Edited.digest(text(name, i)))))
                .boxed()
                .toList();
    }

    @Test
    void oldFileVersionsAreKeptIfNoRetentionLimitIsExceeded() throws IOException {
        change("file", 5);
        Pruner pruner = pruner(new Retention(Duration.ofDays(1), 5 * BLOCK, 5));
        pruner.reclaimSpace(0);

        assertThat(kept("file", 5)).hasSize(5);
        assertThat(pruner.count()).isEqualTo(5);
        assertThat(pruner.bytes()).isEqualTo(5 * BLOCK);
    }

    @Test
    void frequentSavesDoNotEvictADeletedFileFromHistory() throws IOException {
        change("contract", 0);
        delete("contract", 0);
        change("log", 200);
        pruner(new Retention(Duration.ofDays(1), 20 * BLOCK, 1_000)).reclaimSpace(0);

        assertThat(kept("contract", 1)).containsExactly(0);
        assertThat(kept("log", 200)).hasSize(19).contains(0, 199);
        assertThat(kept("log", 100)).hasSizeGreaterThan(2);
    }

    /// A version is kept for its first minute in the history, no matter how often the file is saved.
    @Test
    void deletedFileStaysInVersionHistoryWhenAnotherFileIsSavedOften() throws IOException {
        change("contract", 0);
        delete("contract", 0);
        change("log", 50);
        later = Duration.ofSeconds(10);
        disk.old = Name.of(Edited.digest(text("contract", 0)).toString());
        pruner(new Retention(Duration.ofDays(1), 20 * BLOCK, 1_000)).reclaimSpace(0);
        assertThat(kept("log", 50)).hasSize(50);
        assertThat(kept("contract", 1)).containsExactly(0);
    }

    /// After a restart, the node cannot tell whether a pending proposal needs a recent version. Recent versions
    /// are therefore kept even if the disk is full.
    @Test
    void deletedFileSurvivesVersionHistoryPruningRightAfterARestart() throws IOException {
        change("contract", 0);
        delete("contract", 0);
        change("log", 50);
        later = Duration.ofSeconds(10);
        disk.old = Name.of(Edited.digest(text("contract", 0)).toString());
        store = new ContentStore(
                disk.root(),
                ContentStore.STAGED,
                ContentStore.HISTORY,
                folder,
                new FolderIndex(index),
                () -> Instant.now().plus(later));
        pruner(new Retention(Duration.ofDays(1), 20 * BLOCK, 1_000)).reclaimSpace(0);
        assertThat(kept("contract", 1)).containsExactly(0);
    }

    @Test
    void numberOfOldFileVersionsIsLimited() throws IOException {
        change("log", 30);
        pruner(new Retention(Duration.ofDays(1), 1L << 40, 7)).reclaimSpace(0);
        assertThat(kept("log", 30)).hasSize(7).contains(29);
    }

    @Test
    void fileVersionIsPrunedFirstIfItAloneExceedsTheSizeLimit() throws IOException {
        change("file", 3);
        String large = "film ".repeat(10 * BLOCK);
        edited.write("film", large, nextMillis());
        edited.delete("film", nextMillis());
        store.keepHistory(Edited.digest(large), Edited.bytes(large));
        pruner(new Retention(Duration.ofDays(1), 8 * BLOCK, 100)).reclaimSpace(0);

        assertThat(kept("file", 3)).hasSize(3);
        assertThat(store.has(Edited.digest(large))).isFalse();
    }

    @Test
    void expiredFileVersionsArePrunedRegardlessOfRetentionPriority() throws IOException {
        change("file", 2);
        later = Duration.ofDays(2);
        pruner(ALL).reclaimSpace(0);
        assertThat(kept("file", 2)).isEmpty();
    }

    /// The node is restarted with a clock that is two months ahead.
    @Test
    void forwardClockJumpDoesNotExpireOldFileVersions() throws IOException {
        DurableFiles files = new DurableFiles();
        RunningTime.open(directory, files, System::nanoTime, InstantSource.system())
                .close();
        change("file", 3);
        later = Duration.ofDays(60);
        try (RunningTime time = RunningTime.open(
                directory, files, System::nanoTime, () -> Instant.now().plus(later))) {
            age = time::since;
            pruner(ALL).reclaimSpace(0);
        }
        assertThat(kept("file", 3)).hasSize(3);
    }

    @Test
    void fileVersionsAreNotPrunedDuringTheirFirstMinute() throws IOException {
        change("file", 3);
        later = Duration.ofSeconds(10);
        pruner(new Retention(Duration.ZERO, 0, 0)).reclaimSpace(0);
        assertThat(kept("file", 3)).hasSize(3);
    }

    @Test
    void prunerKeepsAnOldVersionIfACurrentFileIsIdentical() throws IOException {
        change("file", 3);
        edited.write("copy", text("file", 1), nextMillis());
        pruner(new Retention(Duration.ofDays(1), 0, 0)).reclaimSpace(0);
        assertThat(kept("file", 3)).containsExactly(1);
    }

    /// The oldest file content must not be pruned, because the node still has to write it to the folder. The
    /// entry that needs it is at the end of the catalog.
    @Test
    void pruningALargeHistoryDoesNotLoadAllFileNamesAtOnce() throws IOException {
        int unranked = Pruner.PART_CONTENTS + 500;
        for (int i = 0; i < unranked; i++) {
            Files.createFile(directory.resolve("state/history/" + Edited.digest("unranked " + i)));
        }
        for (int i = 0; i < 600; i++) {
            edited.write("other" + i, "other", nextMillis());
        }
        edited.write("waiting", "unranked 0", nextMillis());
        change("file", 3);

        Pruner pruner = pruner(new Retention(Duration.ofDays(1), 1L << 40, 4));
        pruner.reclaimSpace(0);

        assertThat(disk.wholeListings).isZero();
        assertThat(pruner.count()).isEqualTo(4);
        assertThat(kept("file", 3)).hasSize(3);
        assertThat(store.isOnDisk(Edited.digest("unranked 0"))).isTrue();
    }

    @Test
    void fileVersionsAreNotPrunedUntilTheNodeHasCaughtUp() throws IOException {
        change("file", 3);
        compared = new CompletableFuture<>();
        compared.completeExceptionally(new IOException("stopping"));
        pruner(new Retention(Duration.ofDays(1), 0, 0)).reclaimSpace(0);
        assertThat(kept("file", 3)).hasSize(3);
    }

    @Test
    void oldFileVersionsAreNotPrunedWhileFsyncFails() throws IOException {
        change("file", 3);
        isSyncingFailing = true;
        pruner(new Retention(Duration.ofDays(1), 0, 0)).reclaimSpace(0);
        assertThat(kept("file", 3)).hasSize(3);
    }

    @Test
    void unrelatedFileInTheHistoryDirectoryIsIgnored() throws IOException {
        Files.writeString(directory.resolve("state/history/note"), "by somebody");
        change("file", 1);
        Pruner pruner = pruner(new Retention(Duration.ofDays(1), 0, 0));
        pruner.reclaimSpace(0);
        assertThat(pruner.count()).isZero();
        assertThat(directory.resolve("state/history/note")).exists();
    }

    // --- small disks ---

    @Test
    void versionHistoryUsesAtMostHalfOfTheAvailableDiskSpace() throws IOException {
        change("file", 20);
        disk.sizeBytes = 30 * BLOCK;
        pruner(ALL).reclaimSpace(0);

        assertThat(kept("file", 20)).hasSize(15);
        assertThat(disk.freeBytes()).isEqualTo(15 * BLOCK);
    }

    @Test
    void historySizeLimitGrowsWithTheFolderSize() throws IOException {
        edited.write("film", "f".repeat(8 * BLOCK), nextMillis());
        change("log", 20);
        pruner(new Retention(Duration.ofDays(1), 2 * BLOCK, 1_000, true, false)).reclaimSpace(0);
        // The limit is 13 blocks: 2 from the settings, 9 for the size of the folder, and 1 extra block for each
        // of the folder's 2 files.
        assertThat(kept("log", 20)).hasSize(2 + 9 + 2);
    }

    private void deleteWholeFolder(int files) throws IOException {
        for (int i = 0; i < files; i++) {
            change("file" + i, 0);
        }
        for (int i = 0; i < files; i++) {
            delete("file" + i, 0);
        }
    }

    @Test
    void versionHistoryKeepsDeletedFilesEvenOnAMostlyFullDisk() throws IOException {
        deleteWholeFolder(80);
        disk.sizeBytes = 100 * BLOCK;
        Pruner pruner = pruner(LOW_FLOOR);
        pruner.reclaimSpace(0);
        assertThat(pruner.count()).isEqualTo(80);
        assertThat(pruner.reach().prunedEarlyBy()).isEmpty();
    }

    @Test
    void deletedFilesArePrunedUntilATenthOfTheDiskIsFree() throws IOException {
        deleteWholeFolder(80);
        Files.write(directory.resolve("state/other"), new byte[15 * BLOCK]);
        disk.sizeBytes = 100 * BLOCK;
        Pruner pruner = pruner(LOW_FLOOR);
        pruner.reclaimSpace(0);
        assertThat(disk.freeBytes()).isEqualTo(10 * BLOCK);
        assertThat(pruner.reach().prunedEarlyBy()).contains(HistoryLimit.DISK);
    }

    @Test
    void warningAboutPrematurelyPrunedFileVersionsSurvivesARestart() throws IOException {
        deleteWholeFolder(10);
        Retention limited = new Retention(Duration.ofDays(1), 4 * BLOCK, 2, false, true);
        Pruner pruner = pruner(limited);
        pruner.reclaimSpace(0);
        assertThat(pruner.count()).isEqualTo(4);
        assertThat(pruner(limited).reach().prunedEarlyBy()).contains(HistoryLimit.BYTES);
        later = Duration.ofDays(2);
        assertThat(pruner(limited).reach().prunedEarlyBy()).isEmpty();
    }

    @Test
    void deletedFilesRemainRestorableAfterIntermediateFileVersionsArePruned() throws IOException {
        edited.write("first", "first", startMillis - 3_600_000);
        change("log", 20);
        Pruner pruner = pruner(new Retention(Duration.ofDays(1), 1L << 40, 5));
        assertThat(pruner.reach().completeSince()).isEqualTo(startMillis - 3_600_000);
        pruner.reclaimSpace(0);
        assertThat(pruner.reach().completeSince()).isGreaterThanOrEqualTo(startMillis);
        assertThat(pruner.reach().deletedSince()).isEqualTo(startMillis - 3_600_000);
        assertThat(pruner.reach().prunedEarlyBy()).isEmpty();
    }

    private void receive(Bytes content) throws IOException {
        try (Receiver receiver = store.receive(new Content.File(Digest.of(content), content.size()))) {
            receiver.write(content.buffer());
            receiver.finish();
        }
    }

    @Test
    void allOldFileVersionsCanBePrunedToFitANewFile() throws IOException {
        change("file", 20);
        later = Duration.ofSeconds(10);
        // One sixteenth of the disk is reserved for the log.
        disk.sizeBytes = 21 * BLOCK * 16 / 15;
        Bytes large = Bytes.utf8("n".repeat(21 * BLOCK));
        pruner(ALL);
        receive(large);

        assertThat(store.staged().has(Digest.of(large))).isTrue();
        assertThat(kept("file", 20)).isEmpty();

        store.staged().drop(Digest.of(large));
        change("later", 5);
        assertThat(kept("later", 5)).hasSize(5);
    }

    @Test
    void previousVersionOfAFileIsKeptIfNoOtherServerHasACopy() throws IOException {
        isOnlyHolder = true;
        change("file", 20);
        disk.sizeBytes = 23 * BLOCK;
        pruner(ALL);

        assertThatThrownBy(() -> receive(Bytes.utf8("n".repeat(21 * BLOCK)))).isInstanceOf(InsufficientSpace.class);

        assertThat(kept("file", 20)).hasSize(1);
    }

    @Test
    void oldVersionsAreNotPrunedForAFileThatCanNeverFit() throws IOException {
        change("file", 10);
        disk.sizeBytes = 20 * BLOCK;
        Bytes large = Bytes.utf8("n".repeat(21 * BLOCK));
        pruner(ALL);

        assertThatThrownBy(() -> receive(large)).isInstanceOf(InsufficientSpace.class);
        assertThat(kept("file", 10)).hasSize(10);
    }

    @Test
    void pruningKeepsFileDataThatIsAboutToBeCommitted() throws IOException {
        Bytes counted = Bytes.utf8("c".repeat(4 * BLOCK));
        receive(counted);
        store.staged().moveToHistory(Digest.of(counted));
        change("file", 6);
        later = Duration.ofSeconds(10);
        disk.sizeBytes = 10 * BLOCK;
        Pruner pruner = pruner(ALL);
        pruner.reclaimSpace(6 * BLOCK);

        assertThat(store.has(Digest.of(counted))).isTrue();
        assertThat(kept("file", 6)).isEmpty();

        later = SOON;
        pruner.reclaimSpace(10 * BLOCK);
        assertThat(store.has(Digest.of(counted))).isFalse();
    }

    // --- copies ---

    @Test
    void prunedFileVersionsAreNotRefetchedWhileTheVersionHistoryIsFull() throws IOException {
        change("log", 50);
        edited.write("contract", "signed", nextMillis());
        edited.delete("contract", nextMillis());
        Pruner pruner = pruner(new Retention(Duration.ofDays(1), 10 * BLOCK, 1_000));
        pruner.reclaimSpace(0);
        List<Content.File> gone = IntStream.range(0, 50)
                .filter(i -> !kept("log", 50).contains(i))
                .mapToObj(i -> new Content.File(Edited.digest(text("log", i)), BLOCK))
                .toList();
        Content.File contract = new Content.File(Edited.digest("signed"), 6);

        assertThat(gone).hasSize(40);
        assertThat(gone).noneMatch(pruner.welcome(gone));
        assertThat(pruner.welcome(List.of(contract))).accepts(contract);
        assertThat(gone).allMatch(pruner(ALL).welcome(gone));
    }
}
