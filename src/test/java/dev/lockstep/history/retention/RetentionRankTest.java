package dev.lockstep.history.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.index.MemoryIndexStore;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RetentionRankTest {
    private static final long START = 1_700_000_000_000L;

    private final Edited edited = new Edited();

    private long worth(String text, long nowMillis) {
        return worth(List.of(text), nowMillis).getFirst();
    }

    private List<Long> worth(List<String> texts, long nowMillis) {
        List<Digest> contents = texts.stream().map(Edited::digest).toList();
        Map<Digest, Long> worth = edited.catalog.walk(view -> RetentionRank.of(view, contents, nowMillis));
        return contents.stream().map(worth::get).toList();
    }

    /// Returns the retention ranks of the versions that [#changeOften] has written.
    private List<Long> worth(String name, int versions, long nowMillis) {
        return worth(IntStream.range(0, versions).mapToObj(i -> name + " " + i).toList(), nowMillis);
    }

    private static long minutes(long count) {
        return TimeUnit.MINUTES.toMillis(count);
    }

    /// Changes a file once a minute.
    private void changeOften(String name, int times) {
        for (int i = 0; i < times; i++) {
            edited.write(name, name + " " + i, START + minutes(i));
        }
    }

    @Test
    void deletedFileIsRetainedLongerThanOldVersionsOfFrequentlyEditedFiles() {
        edited.write("contract", "signed", START);
        edited.delete("contract", START + minutes(1));
        changeOften("log", 200);
        long now = START + minutes(200);

        long signed = worth("signed", now);
        assertThat(worth("log", 199, now)).allMatch(worth -> worth < signed);
        assertThat(worth("log", 198, now)).allMatch(worth -> worth < worth("log 198", now));
    }

    @Test
    void deletedFileIsRetainedLongerThanShortLivedFilesOnceThereAreMany() {
        edited.beginPeriod();
        edited.write("contract", "signed", START);
        edited.delete("contract", START + minutes(60));
        long now = START + minutes(61);
        for (int i = 0; i <= 50_000 + 1; i++) {
            edited.write("tmp" + i, "temporary " + i, now);
            edited.delete("tmp" + i, now);
            if (i == 10) {
                assertThat(worth("temporary 0", now)).isGreaterThan(worth("signed", now));
            }
        }

        List<Long> worth = worth(List.of("temporary 0", "signed", "temporary 10"), now);
        assertThat(worth).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void retentionKeepsFewerOldFileVersionsThanRecentFileVersions() {
        changeOften("log", 1_000);
        long now = START + minutes(1_000);
        List<Long> worth = worth("log", 999, now);
        List<Integer> best = IntStream.range(0, 999)
                .boxed()
                .sorted(Comparator.comparing(worth::get).reversed())
                .limit(30)
                .sorted()
                .toList();

        assertThat(best).contains(0, 998);
        assertThat(best).filteredOn(i -> i < 500).hasSizeBetween(2, 10);
        assertThat(best).filteredOn(i -> i >= 500 && i < 900).hasSizeBetween(3, 15);
        assertThat(best).filteredOn(i -> i >= 900).hasSizeBetween(8, 25);
    }

    @Test
    void retentionPriorityOfAVersionNeverIncreasesOverTime() {
        changeOften("log", 100);
        List<Long> soon = worth("log", 99, START + minutes(100));
        List<Long> later = worth("log", 99, START + minutes(500));
        for (int i = 0; i < soon.size(); i++) {
            assertThat(later.get(i)).isLessThanOrEqualTo(soon.get(i));
        }
    }

    @Test
    void chmodDoesNotLowerTheRetentionPriorityOfThePreviousFileVersion() {
        edited.write("file", "one", START);
        edited.write("file", "two", START + minutes(1));
        edited.write("file", "three", START + minutes(2));
        edited.setMode("file", 0600, START + minutes(3));
        long now = START + minutes(4);

        assertThat(worth("two", now)).isGreaterThan(worth("one", now));
    }

    @Test
    void repeatedlyDeletedFileGetsHighRetentionPriorityOnlyForItsLastVersion() {
        edited.write("file", "one", START - minutes(2));
        edited.delete("file", START - minutes(1));
        for (int i = 0; i < 5; i++) {
            edited.write("built", "built " + i, START + minutes(10L * i));
            edited.delete("built", START + minutes(10L * i + 1));
        }

        long now = START + minutes(60);

        long one = worth("one", now);
        assertThat(worth("built 4", now)).isGreaterThan(one);
        assertThat(worth("built", 4, now)).allMatch(worth -> worth < one);
    }

    @Test
    void onlyOldFileVersionsGetARetentionPriority() {
        edited.write("file", "one", START);
        edited.write("file", "two", START + minutes(1));

        assertThat(worth("two", START + minutes(2))).isEqualTo(RetentionRank.NONE);
        assertThat(worth("never there", START + minutes(2))).isEqualTo(RetentionRank.NONE);
        assertThat(worth("one", START + minutes(2))).isGreaterThan(RetentionRank.NONE);
    }

    @Test
    void appendingToAFileDoesNotChangeItsRetentionPriority() {
        edited.write("log", "one", START);
        edited.write("log", "one, two", START + minutes(1));

        assertThat(worth("one, two", START + minutes(2))).isEqualTo(worth("one", START + minutes(2)));
    }

    @Test
    void halfWrittenFileVersionsHaveLowRetentionPriority() {
        edited.write("dump", "monday", START);
        edited.write("dump", "tue", START + minutes(1), Change.Mark.UNFINISHED);
        edited.write("dump", "tuesday", START + minutes(2), Change.Mark.GROWN);
        edited.write("dump", "tuesday and", START + minutes(3), Change.Mark.GROWN, Change.Mark.UNFINISHED);
        edited.write("dump", "wed", START + minutes(4), Change.Mark.UNFINISHED);
        edited.write("dump", "new", START + minutes(5));
        long now = START + minutes(6);

        assertThat(worth(List.of("tue", "wed"), now)).allMatch(worth -> worth < worth("monday", now));
        assertThat(worth("tuesday and", now)).isEqualTo(worth("tuesday", now)).isGreaterThan(worth("monday", now));
    }

    @Test
    void fileVersionsDoNotGetTheLowestRetentionPriorityDespiteWrongTimestamps() {
        edited.write("file", "one", 0);
        edited.write("file", "two", Long.MAX_VALUE);
        edited.write("file", "three", START);
        edited.write("file", "four", 0);

        for (String text : List.of("one", "two", "three")) {
            assertThat(worth(text, START)).isGreaterThan(RetentionRank.NONE);
            assertThat(worth(text, 0)).isGreaterThan(RetentionRank.NONE);
        }
    }

    @Test
    void recentlyDeletedFileHasAHigherRetentionPriority() {
        edited.write("old", "old", START - minutes(1_000_000));
        edited.delete("old", START);
        edited.write("new", "new", START + 1);
        edited.delete("new", START + 2);
        assertThat(worth("new", START + minutes(5))).isGreaterThan(worth("old", START + minutes(5)));
    }

    @Test
    void retentionRankTableKeepsEachMaximumRankAfterSpillingToDisk() {
        WorthTable table = new WorthTable(MemoryIndexStore.scope());
        int count = WorthTable.HEAP_CONTENTS_MAX + 100;
        IntStream.rangeClosed(1, count).forEach(i -> table.add(Edited.digest("v" + i), i));
        table.add(Edited.digest("v" + count), 1);
        table.add(Edited.digest("v1"), 7);
        assertThat(table.of(Edited.digest("v" + count))).isEqualTo(count);
        assertThat(table.of(Edited.digest("v1"))).isEqualTo(7);
        assertThat(table.of(Edited.digest("other"))).isEqualTo(RetentionRank.NONE);
    }
}
