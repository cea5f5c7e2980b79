package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.effort.Effort;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests that the tree can be reconstructed for every earlier log index.
final class CatalogAsOfTest {
    static LongStream seeds() {
        return LongStream.rangeClosed(1, Effort.of(1, 8, 50));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void treeCanBeReconstructedAsOfAnEarlierLogIndex(long seed) {
        RandomProposals proposals = new RandomProposals(new Random(seed));
        Catalog catalog = new Catalog(new MemoryStore());
        List<Map<RelativePath, Entry>> trees = new ArrayList<>();
        trees.add(Map.of());
        for (int logIndex = 1; logIndex <= 200; logIndex++) {
            catalog.apply(logIndex, Commands.encode(new Command.Propose(catalog.read(proposals::next))));
            trees.add(catalog.<Map<RelativePath, Entry>>read(CatalogAsOfTest::tree));
        }

        for (int since = 0; since <= 200; since += 9) {
            Map<RelativePath, Entry> expected = trees.get(since);
            long index = since;
            catalog.read(view -> {
                Catalog.View then =
                        view.before(index, null, MemoryIndexStore.scope()).view();
                assertThat(tree(then)).as("at %s", index).isEqualTo(expected);
                expected.forEach((path, entry) -> {
                    assertThat(then.entry(entry.id())).isEqualTo(entry);
                    assertThat(then.path(entry.id())).isEqualTo(path);
                    assertThat(then.find(path)).contains(entry);
                });
                trees.getLast()
                        .keySet()
                        .forEach(
                                path -> assertThat(then.find(path)).isEqualTo(Optional.ofNullable(expected.get(path))));
                return true;
            });
        }
    }

    @Test
    void largeDirectoryIsListedInOrderAtAPastLogIndex() {
        Scene scene = new Scene();
        int files = (Workspace.SCOPE_MEMORY_MAX / 200 + 3) * 200;
        for (int first = 0; first < files; first += 200) {
            scene.propose(
                    Scene.NODE1,
                    IntStream.range(first, first + 200)
                            .mapToObj(i -> scene.create("f" + i, ""))
                            .toArray(Change[]::new));
        }
        long since = scene.catalog.appliedIndex();
        List<Entry> all = scene.catalog.read(view -> view.children(EntryId.ROOT, files));
        for (int first = 0; first < files; first += 200) {
            // One file in every 200 is not deleted.
            scene.propose(
                    Scene.NODE1,
                    all.subList(first, first + 199).stream().map(scene::delete).toArray(Change[]::new));
        }

        scene.catalog.read(view -> {
            Catalog.View then =
                    view.before(since, null, MemoryIndexStore.scope()).view();
            assertThat(then.children(EntryId.ROOT, files + 1)).isEqualTo(all);
            assertThat(then.children(EntryId.ROOT, all.get(197).name(), 3)).isEqualTo(all.subList(198, 201));
            return true;
        });
    }

    @Test
    void catalogViewCanExcludeTheRecentChangesOfOneNode() {
        Scene scene = new Scene();
        scene.file("kept", "by node 1");
        scene.file("edited", "before");
        scene.file("disputed", "before");
        scene.file("d/deleted", "text");
        long since = scene.catalog.appliedIndex();
        scene.propose(Scene.NODE1, scene.edit(scene.at("kept"), "later"));
        scene.propose(Scene.NODE1, scene.edit(scene.at("edited"), "by node 1"));
        scene.propose(Scene.NODE2, scene.edit(scene.at("edited"), "by node 2"));
        scene.propose(Scene.NODE2, scene.edit(scene.at("edited"), "by node 2 again"));
        scene.propose(Scene.NODE2, scene.edit(scene.at("disputed"), "by node 2"));
        scene.propose(Scene.NODE1, scene.edit(scene.at("disputed"), "by node 1"));
        EntryId directory = scene.at("d").id();
        scene.propose(Scene.NODE2, scene.delete(scene.at("d/deleted")));
        scene.propose(Scene.NODE1, scene.delete(scene.at("d")));
        scene.propose(Scene.NODE2, scene.create("new", "text"));

        scene.catalog.read(view -> {
            CatalogAsOf past = view.before(since, Scene.NODE2, MemoryIndexStore.scope());
            assertThat(content(past, "kept")).isEqualTo(Scene.content("later"));
            assertThat(content(past, "edited")).isEqualTo(Scene.content("by node 1"));
            assertThat(content(past, "disputed")).isEqualTo(Scene.content("by node 1"));
            assertThat(content(past, "d/deleted")).isEqualTo(Scene.content("text"));
            assertThat(past.view().path(directory)).isEqualTo(RelativePath.of("d"));
            assertThat(past.view().find(RelativePath.of("new"))).isEmpty();
            assertThat(all(past.disputed()))
                    .containsExactly(scene.at("disputed").id());
            assertThat(all(past.changed())).hasSize(4);
            return true;
        });
    }

    private static Object content(CatalogAsOf past, String path) {
        return past.view().find(RelativePath.of(path)).orElseThrow().content();
    }

    /// Reads the tree from its root downwards.
    private static Map<RelativePath, Entry> tree(Catalog.View view) {
        Map<RelativePath, Entry> tree = new TreeMap<>();
        List<RelativePath> open = new ArrayList<>(List.of(RelativePath.ROOT));
        while (!open.isEmpty()) {
            RelativePath directory = open.removeLast();
            EntryId id = directory.isRoot()
                    ? EntryId.ROOT
                    : Objects.requireNonNull(tree.get(directory)).id();
            view.forEachChild(id, child -> {
                RelativePath path = directory.child(child.name());
                tree.put(path, child);
                if (child.content().isDirectory()) {
                    open.add(path);
                }
            });
        }
        return tree;
    }

    private static <T> List<T> all(Cursor<T> cursor) {
        List<T> all = new ArrayList<>();
        cursor.forEachRemaining(all::add);
        return all;
    }
}
