package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ReadAheadTest {
    private final MemoryStore store = new MemoryStore();

    @Test
    void adjacentEntriesAreReadTogetherAndOthersAsUsual() {
        List<EntryId> ids =
                LongStream.rangeClosed(1, 200).mapToObj(EntryId::new).toList();
        for (EntryId id : ids.stream().filter(one -> one.value() != 150).toList()) {
            store.commit(
                    new OrderedStore.Batch().put(Keys.entry(id), Keys.value(id)).put(Keys.latest(id), Keys.value(id)));
        }
        CountedRecords counted = new CountedRecords(store.records());
        List<EntryId> deleted = ids.subList(10, 110).reversed();
        EntryPath path = new EntryPath(List.of(), Name.of("file"));

        ReadAhead records = new ReadAhead(
                counted,
                deleted.stream()
                        .<Change>map(id -> new Change.Delete(id, Revision.NONE, path))
                        .toList());

        assertThat(deleted).allSatisfy(id -> {
            assertThat(records.get(Keys.entry(id))).isEqualTo(Keys.value(id));
            assertThat(records.get(Keys.latest(id))).isEqualTo(Keys.value(id));
        });
        assertThat(counted.reads).isEqualTo(2);
        assertThat(ids)
                .allSatisfy(id -> assertThat(records.get(Keys.entry(id)))
                        .isEqualTo(store.records().get(Keys.entry(id))));
    }

    @Test
    void entriesOfAWalkAreReadTogether() {
        List<EntryId> ids =
                LongStream.rangeClosed(1, 100).mapToObj(EntryId::new).toList();
        ids.forEach(id -> store.commit(new OrderedStore.Batch().put(Keys.entry(id), Keys.value(id))));
        CountedRecords counted = new CountedRecords(store.records());

        ReadAhead records = ReadAhead.ofEntries(counted, ids.reversed());

        assertThat(ids).allSatisfy(id -> assertThat(records.get(Keys.entry(id))).isEqualTo(Keys.value(id)));
        assertThat(counted.reads).isEqualTo(1);
    }
}
