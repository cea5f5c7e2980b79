package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.MemoryIndexStore;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// Tests what log format 3 adds to the history: flags that describe how a file was written, and file versions
/// that exist only in the history, such as reverted local changes.
final class MarksTest {
    private static final RelativePath F = RelativePath.of("d/f");

    private final Scene scene = new Scene(new Catalog(new MemoryStore(), new HistoryLimits(5, 3, 100)));

    private static Change marked(Change.Put put, Change.Mark... marks) {
        return new Change.Put(put.entryPath(), put.entry(), put.base(), put.content(), put.attributes(), Set.of(marks));
    }

    private Entry edit(String text, Change.Mark... marks) {
        scene.propose(Scene.NODE1, marked(scene.edit(scene.at("d/f"), text), marks));
        return scene.at("d/f");
    }

    private Provenance provenance(String path) {
        return scene.catalog.read(view -> view.provenance(scene.at(path)));
    }

    private List<HistoryRecord> versions() {
        return scene.catalog.read(view -> view.versions(F).records());
    }

    private Content restored() {
        return scene.catalog
                .read(view -> view.versions(F).previous())
                .flatMap(HistoryRecord::state)
                .orElseThrow()
                .content();
    }

    @Test
    void catalogRecordsWhichFileVersionsWereExtendedOnlyByAppends() {
        Revision first = scene.file("d/f", "a").revision();
        Revision saved = edit("ab").revision();
        Revision grown = edit("abc", Change.Mark.GROWN).revision();
        scene.propose(Scene.NODE1, scene.move(edit("abcd", Change.Mark.GROWN), "g"));

        assertThat(List.of(first, saved, grown)).map(provenance("g")::continues).containsExactly(false, true, true);
    }

    @Test
    void restorePrefersCompleteFileVersionsToPartlyWrittenVersions() {
        scene.propose(Scene.NODE1, marked(scene.create("d/f", "mon"), Change.Mark.UNFINISHED));
        Entry monday = edit("monday", Change.Mark.UNFINISHED);
        assertThat(restored()).isEqualTo(Scene.content("mon"));

        scene.propose(Scene.NODE1, new Change.Finish(monday.id(), monday.revision()));
        edit("", Change.Mark.UNFINISHED);
        edit("tues", Change.Mark.UNFINISHED);
        edit("tuesday");

        assertThat(restored()).isEqualTo(Scene.content("monday"));
        assertThat(versions()).map(HistoryRecord::isUnfinished).containsExactly(false, true, true, false, true);
    }

    @Test
    void markingAnOldFileVersionCompleteDoesNotAffectTheNewerVersion() {
        scene.file("d/f", "one");
        Entry first = edit("t", Change.Mark.UNFINISHED);
        edit("th", Change.Mark.UNFINISHED);
        scene.propose(Scene.NODE1, new Change.Finish(first.id(), first.revision()));
        assertThat(provenance("d/f").isUnfinished()).isTrue();
    }

    @Test
    void versionHistoryKeepsTheCompleteFileVersionDespiteManyPartialVersions() {
        scene.file("d/f", "last night");
        for (int part = 0; part < 20; part++) {
            edit("part " + part, Change.Mark.UNFINISHED);
        }
        edit("tonight");
        assertThat(versions()).hasSize(6);
        assertThat(restored()).isEqualTo(Scene.content("last night"));
    }

    @Test
    void discardedEditsAreKeptOnlyInTheVersionHistory() {
        Entry old = scene.file("d/f", "one");
        long moment = scene.catalog.appliedIndex();
        Entry winner = edit("two");
        Digest tree = scene.catalog.read(Catalog.View::digest);

        Applied applied = scene.propose(
                Scene.NODE2,
                marked(scene.edit(old, "late"), Change.Mark.GENERATED),
                new Change.Undone(scene.entryPath("d/f"), Scene.content("scribble"), Scene.PLAIN),
                new Change.Undone(scene.entryPath("no/such"), Scene.content("upload"), Scene.PLAIN));

        assertThat(applied.outcomes().getFirst()).isEqualTo(new Outcome.Accepted(winner.id(), Revision.NONE));
        assertThat(applied.superseded()).map(Applied.Superseded::content).containsExactly(Scene.content("late"));
        assertThat(scene.catalog.<Digest>read(Catalog.View::digest)).isEqualTo(tree);
        assertThat(versions())
                .map(HistoryRecord::what)
                .startsWith(HistoryRecord.What.UNDONE, HistoryRecord.What.DROPPED);
        assertThat(scene.catalog.<List<HistoryRecord>>read(view -> view.history(RelativePath.of("no/such"), 9)))
                .hasSize(1);
        assertThat(restored()).isEqualTo(Scene.content("one"));
        assertThat(scene.catalog.<Optional<Entry>>walk(view -> view.before(moment, null, MemoryIndexStore.scope())
                        .view()
                        .find(F)))
                .contains(old);
    }

    @Test
    void deletedFileStaysRestorableAfterManyWritesToItsPathAreReverted() {
        scene.propose(Scene.NODE1, scene.delete(scene.file("d/f", "contract")));
        for (int i = 0; i < 10; i++) {
            scene.propose(
                    Scene.NODE2, new Change.Undone(scene.entryPath("d/f"), Scene.content("feed " + i), Scene.PLAIN));
        }
        assertThat(versions()).filteredOn(line -> line.what().isLoser()).hasSize(3);
        assertThat(restored()).isEqualTo(Scene.content("contract"));
    }
}
