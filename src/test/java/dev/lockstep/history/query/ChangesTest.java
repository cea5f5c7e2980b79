package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.retention.Edited;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ChangesTest {
    private final Edited edited = new Edited();

    private long before(long millis) {
        return edited.catalog.read(
                view -> Changes.before(view, Instant.ofEpochMilli(millis)).orElseThrow());
    }

    @Test
    void lookupByTimeReturnsTheLastCommitBeforeThatTime() {
        for (int i = 1; i <= 50; i++) {
            edited.write("a", "text " + i, i * 1_000L);
        }

        assertThat(before(1_000)).isZero();
        assertThat(before(20_000)).isEqualTo(19);
        assertThat(before(20_001)).isEqualTo(20);
        assertThat(before(1_000_000)).isEqualTo(50);
    }

    @Test
    void changeJournalReturnsFewerLinesPerPageIfPathsAreLong() {
        for (int i = 1; i <= 300; i++) {
            edited.write("d/".repeat(1_000) + i, "text", i);
        }
        NewestLines newest = new NewestLines(10_000);
        List<JournalLine> files = new ArrayList<>();

        int firstPage = edited.catalog.read(view -> {
            for (JournalLine line : JournalPages.between(view, 1, Long.MAX_VALUE)) {
                newest.add(line);
                files.add(line);
            }
            return view.journal(1, 10_000).size();
        });

        assertThat(files).hasSize(299);
        assertThat(firstPage).isLessThan(200);
        assertThat(newest.lines()).isEqualTo(files.subList(299 - firstPage, 299));
    }

    @Test
    void overlongPathMakesFollowersStartOverButKeepsEarlierTreesKnown() {
        String deep = ("x".repeat(250) + "/").repeat(20) + "f";
        edited.write("a", "one", 1);
        edited.delete("a", 2);
        edited.write(deep, "far", 3);
        edited.delete(deep, 4);
        edited.write("b", "two", 5);

        edited.catalog.walk(view -> {
            assertThat(Changes.firstWithoutGap(view)).isEqualTo(5);
            assertThat(view.oldestMoment()).isZero();
            Catalog.View first = view.before(1, null, MemoryIndexStore.scope()).view();
            assertThat(first.children(EntryId.ROOT, 10))
                    .extracting(entry -> entry.name().toString())
                    .containsExactly("a");
            assertThat(view.before(3, null, MemoryIndexStore.scope()).view().find(RelativePath.of(deep)))
                    .isPresent();
            return true;
        });
    }

    @Test
    void listOfDeletedFilesIsTruncatedIfPathsAreVeryLong() {
        for (int i = 1; i <= 200; i++) {
            edited.write("d/".repeat(1_000) + i, "text", i);
            edited.delete("d/".repeat(1_000) + i, i);
        }

        assertThat(edited.catalog.<List<RelativePath>>read(view -> view.deletedBelow(RelativePath.ROOT, 10_000)))
                .hasSizeBetween(100, 199);
    }

    @Test
    void commitLookupByTimeToleratesOneNodeWithAWrongClock() {
        for (int i = 1; i <= 100; i++) {
            edited.write("a", "text " + i, 10_000_000 + i * 1_000L + (i % 3 == 0 ? 3_600_000 : 0));
        }
        for (int i = 101; i <= 200; i++) {
            edited.write("a", "text " + i, 10_000_000 + i * 1_000L - (i % 3 == 0 ? 3_600_000 : 0));
        }

        assertThat(before(10_000_000 + 50_500)).isBetween(49L, 51L);
        assertThat(before(10_000_000 + 150_500)).isBetween(149L, 151L);
    }
}
