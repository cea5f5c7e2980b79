package dev.lockstep.history.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.history.query.ImageChoice;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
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

    @Test
    void planReportsAnOlderImageEvenIfTheDatabaseAlreadyHasIt() {
        for (int i = 0; i < 3; i++) {
            edited.writeImage("app.db", i, i);
        }
        long moment = edited.catalog.appliedIndex();
        for (int i = 3; i < 9; i++) {
            edited.writeImage("app.db", i, i < 8 ? i : 7_200_000);
        }
        List<EntryId> selected = new ArrayList<>();
        List<ChosenImage> first = List.of(new ChosenImage("app.db", "1970-01-01T00:00:00Z", "node1", true));

        assertThat(edited.catalog.read(view -> plan(view, moment, selected)).images())
                .isEqualTo(first);
        assertThat(selected).hasSize(1);

        edited.write("app.db", Edited.image(0), 0);
        selected.clear();

        assertThat(edited.catalog.read(view -> plan(view, moment, selected)).images())
                .isEqualTo(first);
        assertThat(selected).isEmpty();
    }

    private static RewindPlan plan(Catalog.View view, long moment, List<EntryId> selected) {
        Rewinder.Wish wish =
                new Rewinder.Wish(RelativePath.ROOT, moment, OptionalLong.empty(), null, false, null, null);
        CatalogAsOf past = view.before(moment, null, MemoryIndexStore.scope());
        RewindSelection selection = new RewindSelection(
                wish, null, past, new ImageChoice(view, past, wish.path(), Set::copyOf), view, (_, _) -> false);
        try {
            selection.select(selected::add, selected::add, (_, _, _) -> {});
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return selection.count().plan(moment, view.appliedIndex(), Optional.empty());
    }
}
