package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class FormerEntriesTest {
    private static final List<String> NAMES = List.of("a", "a.b", "a0", "b", "\u00ff");

    private final MemoryStore store = new MemoryStore();

    @Test
    void answersAreThoseOfAScan() {
        Random random = new Random(1);
        for (int round = 0; round < 60; round++) {
            byte kind = random.nextBoolean() ? Keys.DELETED : Keys.LOSER;
            store.commit(new OrderedStore.Batch()
                    .put(Keys.atPath(kind, path(random), new Revision(round + 1, 0), new EntryId(1)), Bytes.EMPTY));
            FormerEntries former = new FormerEntries(store.records());
            for (int question = 0; question < 50; question++) {
                RelativePath path = path(random);
                byte asked = random.nextBoolean() ? Keys.DELETED : Keys.LOSER;
                List<Bytes> keys = new ArrayList<>();
                store.records()
                        .forEach(
                                Keys.firstAtPath(asked, path),
                                Keys.afterAtPath(asked, path),
                                (key, _) -> keys.add(key));

                assertThat(former.mayExist(Keys.firstAtPath(asked, path), Keys.afterAtPath(asked, path)))
                        .as("%s in round %d", path, round)
                        .isEqualTo(!keys.isEmpty());
            }
        }
    }

    @Test
    void filesOfADirectoryShareOneSearch() {
        CountedRecords records = new CountedRecords(store.records());
        FormerEntries former = new FormerEntries(records);

        for (int file = 100; file < 200; file++) {
            RelativePath path = RelativePath.of("site/" + file);
            assertThat(former.mayExist(Keys.firstAtPath(Keys.DELETED, path), Keys.afterAtPath(Keys.DELETED, path)))
                    .isFalse();
        }

        assertThat(records.reads).isOne();
    }

    private static RelativePath path(Random random) {
        return RelativePath.of(random.ints(1 + random.nextInt(3), 0, NAMES.size())
                .mapToObj(NAMES::get)
                .collect(Collectors.joining("/")));
    }
}
