package dev.lockstep.history.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.query.ImageChoice;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Counts the records that are read from the catalog while a rewind is planned.
final class RewindCostTest {
    private static final int FILES = 200;

    private final CountingStore store = new CountingStore();
    private final Edited edited = new Edited(new Catalog(store));

    @Test
    void planningAFolderRewindNeedsAtMostFourDatabaseReadsPerFile() {
        String kept = "a/b/c/d/e/f/";
        String deleted = kept + "g/h/";
        for (int i = 0; i < FILES; i++) {
            edited.write(deleted + i, "text " + i, 1);
        }
        long moment = edited.catalog.appliedIndex();
        for (int i = 0; i < FILES; i++) {
            edited.delete(deleted + i, 2);
        }
        edited.delete(kept + "g/h", 2);
        edited.delete(kept + "g", 2);

        List<EntryId> selected = edited.catalog.walk(view -> select(view, moment));

        assertThat(selected).hasSize(FILES + 2);
        assertThat(store.pinnedReads).isBetween(FILES, 4 * FILES);
    }

    private static List<EntryId> select(Catalog.View view, long moment) {
        Rewinder.Wish wish =
                new Rewinder.Wish(RelativePath.ROOT, moment, OptionalLong.empty(), null, false, null, null);
        List<EntryId> selected = new ArrayList<>();
        try {
            CatalogAsOf past = view.before(moment, null, MemoryIndexStore.scope());
            new RewindSelection(
                            wish,
                            null,
                            past,
                            new ImageChoice(view, past, wish.path(), Set::copyOf),
                            view,
                            (_, _) -> false)
                    .select(selected::add, selected::add, (_, _, _) -> {});
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return selected;
    }

    private static final class CountingStore implements OrderedStore {
        private final MemoryStore memory = new MemoryStore();
        private int pinnedReads;

        @Override
        public Pin pin() {
            Pin pin = memory.pin();
            return new Pin() {
                @Override
                public @Nullable Bytes get(Bytes key) {
                    pinnedReads++;
                    return pin.get(key);
                }

                @Override
                public void scan(Bytes from, Bytes to, Visitor visitor) {
                    pinnedReads++;
                    pin.scan(from, to, visitor);
                }

                @Override
                public void close() {
                    pin.close();
                }
            };
        }

        @Override
        public Records records() {
            return memory.records();
        }

        @Override
        public void commit(Batch batch) {
            memory.commit(batch);
        }

        @Override
        public Runnable prepareReplacement(Source source) throws IOException {
            return memory.prepareReplacement(source);
        }

        @Override
        public void flush() {
            memory.flush();
        }

        @Override
        public void close() {
            memory.close();
        }
    }
}
