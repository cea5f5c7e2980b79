package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.retention.Edited;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class UsageCountTest {
    private final Edited edited = new Edited();
    private final Set<Digest> pruned = new HashSet<>();

    private ReadResult<UsageReport> read(String path, int limit) {
        return edited.catalog.read(view -> new UsageCount(
                        view,
                        RelativePath.of(path),
                        asked -> asked.stream()
                                .filter(one -> !pruned.contains(one))
                                .collect(Collectors.toSet()),
                        MemoryIndexStore.scope())
                .report(limit));
    }

    private UsageReport usage(String path, int limit) {
        return ((ReadResult.Found<UsageReport>) read(path, limit)).value();
    }

    @Test
    void usageReportListsTheLargestFilesAndDirectoriesFirst() {
        edited.write("note", "1", 1);
        edited.write("note", "22", 2);
        edited.write("videos/2026/film", "x".repeat(100), 3);
        List.of("videos/2026/film", "videos/2026", "videos").forEach(path -> edited.delete(path, 4));

        assertThat(usage("", 10).entries())
                .containsExactly(
                        new UsageReport.EntryUsage("videos", "directory", true, 0, 0, 1, 100),
                        new UsageReport.EntryUsage("note", "file", false, 1, 2, 1, 1));
        assertThat(usage("", 1).isWhole()).isFalse();
        assertThat(usage("", 1).total().historyBytes()).isEqualTo(101);
        assertThat(usage("videos", 10).entries())
                .extracting(UsageReport.EntryUsage::name)
                .containsExactly("2026");
        assertThat(read("other", 10)).isInstanceOf(ReadResult.Missing.class);
    }

    @Test
    void diskUsageCountsEachStoredVersionOnce() {
        List.of("pruned", "twice", "x", "twice", "current").forEach(text -> edited.write("a", text, 1));
        edited.move("a", "b", 2);
        pruned.add(Edited.digest("pruned"));
        assertThat(usage("b", 10).total()).isEqualTo(new UsageReport.EntryUsage("", "file", false, 1, 7, 2, 6));
    }

    @Test
    void diskUsageCountsBytesSharedByFileVersionsOnlyOnce() {
        edited.write("log", "x".repeat(40_000), 1);
        edited.write("log", "x".repeat(50_000), 2, Change.Mark.GROWN);
        edited.write("log", "x".repeat(60_000), 3, Change.Mark.GROWN);
        edited.delete("log", 4);
        assertThat(usage("log", 10).total().historyBytes()).isEqualTo(60_000);
    }
}
