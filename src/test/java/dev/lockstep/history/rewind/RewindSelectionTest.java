package dev.lockstep.history.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/// Tests rewinds into the older part of the journal, which omits most versions of frequently saved files.
final class RewindSelectionTest {
    private final Edited edited = new Edited(new Catalog(new MemoryStore(), new HistoryLimits(1_000, 100, 40)));

    @Test
    void folderRewindSkipsAFileIfItsOldVersionWasPruned() {
        edited.beginPeriod();
        List.of("contract", "edited", "replaced").forEach(name -> edited.write(name, "first", 1));
        long moment = edited.catalog.appliedIndex();
        edited.delete("contract", 2);
        for (int i = 0; i < 200; i++) {
            edited.write("edited", "save " + i, 3);
            edited.delete("replaced", 3);
            edited.write("replaced", "save " + i, 3);
        }
        List<EntryId> selected = new ArrayList<>();
        RewindPlan plan = edited.catalog.read(view -> plan(view, moment, selected));

        assertThat(plan.some())
                .isEqualTo(Map.of(
                        RewindPlan.Fate.BACK,
                        List.of("contract"),
                        RewindPlan.Fate.LOST,
                        List.of("edited", "replaced")));
        assertThat(selected).hasSize(1);
    }

    private static RewindPlan plan(Catalog.View view, long moment, List<EntryId> selected) {
        Rewinder.Wish wish =
                new Rewinder.Wish(RelativePath.ROOT, moment, OptionalLong.empty(), null, false, null, null);
        RewindSelection selection = new RewindSelection(
                wish, null, view.before(moment, null, MemoryIndexStore.scope()), view, (_, _) -> false);
        try {
            selection.select(selected::add, (_, _, _) -> {});
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return selection.count().plan(moment, view.appliedIndex(), Optional.empty());
    }
}
