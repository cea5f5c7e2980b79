package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.FolderSize;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.PeakSizes;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that the limits of the history and the journal depend on the peak size of the folder.
final class HistoryBoundsTest {
    private static final int FILES = 50;
    private static final long DAY = 86_400_000;
    private static final HistoryLimits LIMITS = new HistoryLimits(1_000, 100, 10);

    private final Edited edited = new Edited(new Catalog(new MemoryStore(), LIMITS));

    /// @return the log index at which all test files have been created
    private long fillFolder() {
        IntStream.range(0, FILES).forEach(i -> edited.write("d/f" + i, "text " + i, 1));
        return edited.catalog.appliedIndex();
    }

    private void deleteFolder() {
        IntStream.range(0, FILES).forEach(i -> edited.delete("d/f" + i, 2));
        edited.delete("d", 2);
    }

    private void assertFolderIsKnownAt(long moment) {
        edited.catalog.read(view -> {
            assertThat(view.oldestMoment()).isLessThanOrEqualTo(moment);
            Catalog.View then =
                    view.before(moment, null, MemoryIndexStore.scope()).view();
            assertThat(then.children(EntryId.ROOT, 10))
                    .extracting(entry -> entry.name().toString())
                    .containsExactly("d");
            for (int i = 0; i < FILES; i++) {
                RelativePath path = RelativePath.of("d/f" + i);
                assertThat(then.find(path).map(Entry::content)).contains(Scene.content("text " + i));
                assertThat(view.versions(path)
                                .previous()
                                .flatMap(HistoryRecord::state)
                                .map(HistoryRecord.State::content))
                        .contains(Scene.content("text " + i));
            }
            return true;
        });
    }

    @Test
    void versionHistoryHasAFixedLimitUntilFolderSizeTrackingStarts() {
        long moment = fillFolder();
        deleteFolder();
        assertThat(edited.catalog.<Long>read(Catalog.View::historyRecords)).isEqualTo(LIMITS.totalMax());
        assertThat(edited.catalog.<Long>read(Catalog.View::oldestMoment)).isGreaterThan(moment);
        assertThat(edited.catalog.<Long>read(Catalog.View::forgottenDeletionMillis))
                .isEqualTo(2);
    }

    @Test
    void frequentSavesDoNotEvictTheVersionHistoryOfDeletedFiles() {
        long moment = fillFolder();
        edited.beginPeriod();
        deleteFolder();
        IntStream.range(0, 2_000).forEach(i -> edited.write("busy" + i % 10, "save " + i, 3));
        assertFolderIsKnownAt(moment);
        assertThat(edited.catalog.<Long>read(Catalog.View::journalLines)).isLessThan(600);
        assertThat(edited.catalog.<Long>read(Catalog.View::historyRecords)).isLessThan(400);
    }

    /// Creates and deletes files with different names, some of them through a rename.
    private void useTemporaryFiles(int first, int count) {
        for (int i = first; i < first + count; i++) {
            long millis = 2 * DAY + i * 1_000L;
            edited.write("tmp" + i, "temporary " + i, millis);
            if (i % 3 == 0) {
                edited.move("tmp" + i, "done" + i, millis);
            }
            edited.delete((i % 3 == 0 ? "done" : "tmp") + i, millis + 500);
        }
    }

    private long deleteFolderAfterADay() {
        long moment = fillFolder();
        edited.beginPeriod();
        IntStream.range(0, FILES).forEach(i -> edited.delete("d/f" + i, DAY));
        edited.delete("d", DAY);
        return moment;
    }

    @Test
    void shortLivedFilesDoNotEvictTheRecordsOfADeletion() {
        long moment = deleteFolderAfterADay();
        for (int round = 0; round < 40; round++) {
            useTemporaryFiles(round * 25, 25);
            assertFolderIsKnownAt(moment);
        }
        assertThat(edited.catalog.<Long>read(Catalog.View::journalLines)).isLessThan(4 * 4L * (FILES + 1));
        assertThat(edited.catalog.<Long>read(Catalog.View::historyRecords)).isLessThanOrEqualTo(2 * 4L * (FILES + 1));
        assertThat(edited.catalog.<Long>read(Catalog.View::forgottenDeletionMillis))
                .isGreaterThan(2 * DAY);
    }

    @Test
    void earlierTreeIsCompleteOrRefusedAfterDeletionsOfLongLivedFiles() {
        long moment = deleteFolderAfterADay();
        for (int i = 0; i < 400; i++) {
            edited.write("later" + i, "text", DAY);
            edited.delete("later" + i, 2 * DAY);
            boolean isRight = edited.catalog.read(view -> view.oldestMoment() > moment
                    || view.before(moment, null, MemoryIndexStore.scope())
                            .view()
                            .find(RelativePath.of("d/f0"))
                            .isPresent());
            assertThat(isRight).as("after %d files", i).isTrue();
        }
        assertThat(edited.catalog.<Long>read(Catalog.View::oldestMoment)).isGreaterThan(moment);
    }

    @Test
    void shortLivedFilesKeepTheirRecordsWhileThereIsSpace() {
        deleteFolderAfterADay();
        useTemporaryFiles(0, 100);
        assertThat(edited.catalog.<List<HistoryRecord>>read(view -> view.history(RelativePath.of("tmp1"), 10)))
                .hasSize(2);
    }

    @Test
    void documentThatWasReplacedJustBeforeItsDeletionIsNotShortLived() {
        fillFolder();
        edited.beginPeriod();
        edited.write("document", "old", 1);
        edited.delete("document", DAY);
        edited.write("document", "new", DAY);
        edited.delete("document", DAY + 1);
        useTemporaryFiles(0, 500);
        assertThat(edited.catalog.<List<HistoryRecord>>read(view -> view.history(RelativePath.of("document"), 10)))
                .hasSize(4);
    }

    @Test
    void shortLivedFilesEvictTheRecordsOfADeletionInLogFormat7() {
        edited.format = 7;
        long moment = deleteFolderAfterADay();
        useTemporaryFiles(0, 1_000);
        assertThat(edited.catalog.<Long>read(Catalog.View::oldestMoment)).isGreaterThan(moment);
        assertThat(edited.catalog.<List<HistoryRecord>>read(view -> view.history(RelativePath.of("d/f1"), 10)))
                .isEmpty();
    }

    @Test
    void frequentSavesDoNotEvictOldVersionsOfOtherFiles() {
        edited.beginPeriod();
        long moment = fillFolder();
        IntStream.range(0, FILES).forEach(i -> edited.write("d/f" + i, "encrypted", 2));
        edited.write("busy", "first", 3);
        for (int i = 0; i < 700; i++) {
            edited.write("tmp" + i, "save " + i, 3);
            edited.delete("busy", 3);
            edited.move("tmp" + i, "busy", 3);
        }
        assertFolderIsKnownAt(moment);
    }

    @Test
    void versionHistoryLimitDropsOnlyLongAfterTheFolderShrinks() {
        edited.beginPeriod();
        long moment = fillFolder();
        deleteFolder();
        IntStream.rangeClosed(0, PeakSizes.PERIODS_PER_AGE).forEach(_ -> edited.beginPeriod());
        edited.write("other", "one", 3);
        assertFolderIsKnownAt(moment);

        edited.beginPeriod();
        edited.write("other", "two", 3);
        edited.write("other", "six", 3);
        assertThat(edited.catalog.<FolderSize>read(Catalog.View::largestSize)).isEqualTo(new FolderSize(1, 3));
        assertThat(edited.catalog.<Long>read(Catalog.View::historyRecords)).isEqualTo(2L * LIMITS.totalMax());
        assertThat(edited.catalog.<Long>read(Catalog.View::oldestMoment)).isGreaterThan(moment);
    }

    @Test
    void duplicateCommandToStartASizeTrackingPeriodIsIgnored() {
        edited.beginPeriod();
        edited.apply(new HistoryCommand.BeginPeriod(1, 5, new FolderSize(9, 9)));
        assertThat(edited.catalog.<FolderSize>read(Catalog.View::largestSize)).isEqualTo(FolderSize.EMPTY);
        assertThat(edited.catalog.read(Catalog.View::peaks).period()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void installingRaftSnapshotsDoesNotChangeWhichFileVersionsAreKept(long seed, @TempDir Path directory)
            throws IOException {
        RandomProposals proposals = new RandomProposals(new Random(seed));
        MemoryStore store = new MemoryStore();
        Catalog other = new Catalog(store, LIMITS);
        for (int logIndex = 1; logIndex <= 600; logIndex++) {
            Bytes command = logIndex % 30 == 0
                    ? Commands.encode(new Command.ChangeHistory(
                            new HistoryCommand.BeginPeriod(logIndex / 30, 0, FolderSize.EMPTY)))
                    : Commands.encode(new Command.Propose(other.read(proposals::next)));
            edited.catalog.apply(logIndex, command);
            other.apply(logIndex, command);
            if (logIndex % 100 == 0) {
                Path snapshot = snapshot(edited.catalog, directory.resolve("one"));
                assertThat(snapshot(other, directory.resolve("other"))).hasSameBinaryContentAs(snapshot);
                other.install(snapshot, logIndex);
            }
        }
        assertThat(new ThinnedHistory(store.records()).lines())
                .isEqualTo(Journal.countUpTo(store.records(), other.read(Catalog.View::journalSince)));
    }

    private static Path snapshot(Catalog catalog, Path file) throws IOException {
        try (Catalog.Pinned pinned = catalog.pin()) {
            pinned.writeTo(file);
        }
        return file;
    }
}
