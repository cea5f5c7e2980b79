package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.BuildWithoutJournal;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.rocksdb.RocksStore;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests that the journal records every change exactly once and in order, and reports the log index from which it
/// is complete.
final class JournalTest {
    private static final int ALL = Integer.MAX_VALUE;

    @TempDir
    Path directory;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Effort.of(1, 4, 50));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void journalCanBeReplayedForwardsAndBackwards(long seed) {
        RandomProposals proposals = new RandomProposals(new Random(seed));
        Catalog catalog = new Catalog(new MemoryStore());
        Map<EntryId, Entry> tree = new TreeMap<>();
        for (int logIndex = 1; logIndex <= 600; logIndex++) {
            Map<EntryId, RelativePath> paths = catalog.read(JournalTest::paths);
            catalog.apply(logIndex, Commands.encode(new Command.Propose(catalog.read(proposals::next))));

            for (JournalLine line : lines(catalog, logIndex - 1)) {
                EntryId id = line.entry().id();
                assertThat(tree.get(id)).isEqualTo(line.before().orElse(null));
                assertThat(line.from().orElse(line.path())).isEqualTo(paths.getOrDefault(id, line.path()));
                assertThat(catalog.<@Nullable RelativePath>read(view -> view.path(id)))
                        .isEqualTo(line.after().isPresent() ? line.path() : null);
                put(tree, id, line.after().orElse(null));
            }
            assertThat(tree).isEqualTo(catalog.<Map<EntryId, Entry>>read(JournalTest::entries));
        }
        for (JournalLine line : lines(catalog, 0).reversed()) {
            put(tree, line.entry().id(), line.before().orElse(null));
        }
        assertThat(tree).isEmpty();
        assertThat(catalog.<Long>read(Catalog.View::journalSince)).isZero();
    }

    @Test
    void journalShowsWhoChangedWhichPathAndHow() {
        Scene scene = new Scene();
        scene.file("d/a", "one");
        scene.propose(Scene.NODE1, scene.edit(scene.at("d/a"), "two"));
        scene.propose(Scene.NODE1, scene.move(scene.at("d"), "e"));
        scene.propose(Scene.NODE2, scene.delete(scene.at("e/a")));

        assertThat(lines(scene.catalog, 0).stream()
                        .map(line -> line.logIndex() + " " + line.by().node() + " " + line.what() + " "
                                + line.from().map(from -> from + " -> ").orElse("") + line.path()))
                .containsExactly(
                        "1 node1 CREATED d",
                        "1 node1 CREATED d/a",
                        "2 node1 EDITED d/a",
                        "3 node1 MOVED d -> e",
                        "4 node2 DELETED e/a");
    }

    @Test
    void removingOldRecordsAdvancesTheStartOfTheJournal() {
        MemoryStore store = new MemoryStore();
        Scene scene = new Scene(new Catalog(store, new HistoryLimits(10, 10, 20)));
        for (int i = 0; i < 100; i++) {
            scene.file("a", "content " + i);
            scene.propose(Scene.NODE1, scene.delete(scene.at("a")));
        }
        long since = scene.catalog.read(Catalog.View::journalSince);

        assertThat(lines(scene.catalog, since)).hasSizeBetween(1, 40);
        assertThat(lines(scene.catalog, since).getFirst().logIndex()).isEqualTo(since + 1);
        assertThat(lines(scene.catalog, since).getLast().logIndex()).isEqualTo(200);
        assertThat(Journal.Extent.from(0, store.records()).lines())
                .isEqualTo(Summary.of(store.records()).journal().lines())
                .isLessThanOrEqualTo(40);
    }

    @Test
    void paginatedJournalQueryNeverSplitsACommit() {
        Scene scene = new Scene();
        scene.file("a/b/c", "one");
        scene.file("d", "two");

        assertThat(scene.catalog.<List<JournalLine>>read(view -> view.journal(0, 1)))
                .hasSize(3);
        assertThat(scene.catalog.<List<JournalLine>>read(view -> view.journal(0, 4)))
                .hasSize(4);
        assertThat(scene.catalog.<List<JournalLine>>read(view -> view.journal(1, 1)))
                .hasSize(1);
        assertThat(scene.catalog.<List<JournalLine>>read(view -> view.journal(2, 1)))
                .isEmpty();
    }

    @Test
    void journalSurvivesRestartsAndSnapshots() throws IOException {
        Path file = directory.resolve("snapshot");
        Path stored = directory.resolve("rocks");
        List<JournalLine> known;
        try (Catalog catalog = new Catalog(RocksStore.open(stored))) {
            Scene scene = new Scene(catalog);
            scene.file("a", "one");
            catalog.advance(5);
            known = lines(catalog, 0);
        }
        try (Catalog reopened = new Catalog(RocksStore.open(stored));
                Catalog.Pinned pinned = reopened.pin()) {
            assertThat(lines(reopened, 0)).isEqualTo(known).hasSize(1);
            assertThat(reopened.<Long>read(Catalog.View::journalSince)).isZero();
            pinned.writeTo(file);
        }
        Scene installed = new Scene();
        installed.file("other", "two");
        installed.catalog.install(file, 9);

        assertThat(lines(installed.catalog, 0)).isEqualTo(known);
        assertThat(installed.catalog.<Long>read(Catalog.View::journalSince)).isZero();
    }

    @Test
    void journalStartsAfterTheLastCommitOfAReleaseWithoutJournaling() throws IOException {
        MemoryStore store = new MemoryStore();
        Scene scene = new Scene(new Catalog(store));
        scene.file("a", "one");
        scene.file("b", "two");
        store.commit(BuildWithoutJournal.changes(store.records(), 1));
        Path file = directory.resolve("snapshot");
        SnapshotFile.write(file, store.records());

        Scene upgraded = new Scene(new Catalog(store));
        Catalog installed = new Catalog(new MemoryStore());
        installed.install(file, 9);

        assertThat(upgraded.catalog.<Long>read(Catalog.View::journalSince)).isEqualTo(2);
        assertThat(installed.<Long>read(Catalog.View::journalSince)).isEqualTo(2);
        assertThat(Summary.of(store.records()).journal().lines()).isEqualTo(1);
        upgraded.catalog.advance(5);
        assertThat(new Catalog(store).<Long>read(Catalog.View::journalSince)).isEqualTo(2);
    }

    @Test
    void changeJournalOmitsACommitWithAnOverlongPathInLogFormat7() {
        Scene scene = new Scene();
        scene.format = 7;
        scene.file("a", "one");
        scene.file(String.join("/", Collections.nCopies(17, "x".repeat(250))), "two");

        assertThat(scene.catalog.<Long>read(Catalog.View::journalSince)).isEqualTo(2);
        scene.file("b", "three");
        assertThat(lines(scene.catalog, 2)).hasSize(1);
    }

    private static void put(Map<EntryId, Entry> tree, EntryId id, @Nullable Entry entry) {
        if (entry == null) {
            tree.remove(id);
        } else {
            tree.put(id, entry);
        }
    }

    private static List<JournalLine> lines(Catalog catalog, long after) {
        return catalog.read(view -> view.journal(after, ALL));
    }

    private static Map<EntryId, Entry> entries(Catalog.View view) {
        Map<EntryId, Entry> entries = new TreeMap<>();
        view.forEachEntry(entry -> entries.put(entry.id(), entry));
        return entries;
    }

    private static Map<EntryId, RelativePath> paths(Catalog.View view) {
        Map<EntryId, RelativePath> paths = new TreeMap<>();
        view.forEachEntry(entry -> paths.put(entry.id(), Objects.requireNonNull(view.path(entry.id()))));
        return paths;
    }
}
