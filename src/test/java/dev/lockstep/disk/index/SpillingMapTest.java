package dev.lockstep.disk.index;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SpillingMapTest {
    private static final int MEMORY_MAX = 8;

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void spillingMapBehavesLikeATreeMap(int seed, @TempDir Path directory) throws IOException {
        Random random = new Random(seed);
        try (RocksIndexStore store = RocksIndexStore.open(directory)) {
            Workspace workspace = new Workspace(store);
            SpillingMap<Inode, Name> map = workspace.map(Codec.INODE, Codec.NAME, MEMORY_MAX);
            SpillingSet<Inode> neighbour = workspace.set(Codec.INODE, 0);
            neighbour.add(Inode.ROOT);
            NavigableMap<Inode, Name> expected = new TreeMap<>();
            for (int step = 0; step < 3000; step++) {
                Inode key = new Inode(random.nextInt(2), random.nextInt(-3, 3), random.nextInt(-2, 2), 0);
                // The test alternates between growing and shrinking the map, so that the map becomes empty and
                // spills again.
                if (random.nextInt(100) < (step / 500 % 2 == 0 ? 70 : 2)) {
                    Name value = Name.of("v" + step);
                    assertThat(map.put(key, value)).isEqualTo(expected.put(key, value));
                } else {
                    assertThat(map.remove(key)).isEqualTo(expected.remove(key));
                }
                assertThat(map.size()).isEqualTo(expected.size());
                if (random.nextInt(20) == 0) {
                    assertThat(map.after(key, 5))
                            .isEqualTo(expected.tailMap(key, false).entrySet().stream()
                                    .limit(5)
                                    .toList());
                    assertThat(map.after(null, 100)).isEqualTo(List.copyOf(expected.entrySet()));
                }
            }
            assertThat(neighbour.after(null, 9)).containsExactly(Inode.ROOT);
        }
    }

    @Test
    void spillingSetWritesToDiskOnlyAboveTheMemoryLimit() {
        MemoryIndexStore store = new MemoryIndexStore();
        SpillingSet<EntryId> set = new Workspace(store).set(Codec.ENTRY, MEMORY_MAX);
        List<EntryId> ids = LongStream.range(0, 1000).mapToObj(EntryId::new).toList();

        ids.subList(0, MEMORY_MAX).forEach(set::add);
        assertThat(store.size()).isZero();
        ids.forEach(set::add);
        assertThat(store.size()).isGreaterThanOrEqualTo(ids.size() - MEMORY_MAX);
        List<EntryId> visited = new ArrayList<>();
        set.cursor().forEachRemaining(id -> {
            visited.add(id);
            set.remove(id);
        });

        assertThat(visited).isEqualTo(ids);
        assertThat(store.size()).isZero();
    }
}
