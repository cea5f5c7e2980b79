package dev.lockstep.history.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.Scene;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.history.query.DirectoryDeletion;
import dev.lockstep.history.query.ImageChoice;
import dev.lockstep.history.retention.Edited;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which entries return when a deleted directory is restored.
final class RestoredDirectoryTest {
    private final Edited edited = new Edited();
    private long nowMillis = 1_000_000;

    private static List<String> files(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(number -> prefix + number).toList();
    }

    private void write(List<String> paths, String text) {
        paths.forEach(path -> edited.write(path, text, nowMillis));
    }

    private void delete(List<String> paths) {
        paths.forEach(path -> edited.delete(path, nowMillis));
    }

    private void delete(String... paths) {
        delete(List.of(paths));
    }

    /// Returns the entries that a restore selects, by their paths. Each path must occur only once.
    private Map<String, Content> restored(String directory) {
        RelativePath path = RelativePath.of(directory);
        DirectoryDeletion deletion = edited.catalog
                .read(view -> DirectoryDeletion.latest(view, path))
                .orElseThrow();
        return restored(
                new Rewinder.Wish(path, deletion.firstIndex() - 1, OptionalLong.empty(), null, false, deletion, null));
    }

    private Map<String, Content> restored(Rewinder.Wish wish) {
        return edited.catalog.read(view -> {
            Map<String, Content> restored = new HashMap<>();
            CatalogAsOf past = wish.past(view, MemoryIndexStore.scope());
            for (EntryId id : selected(wish, past, view)) {
                Entry entry = Objects.requireNonNull(past.view().entry(id));
                assertThat(restored.put(String.valueOf(past.view().path(id)), entry.content()))
                        .isNull();
            }
            return restored;
        });
    }

    private static List<EntryId> selected(Rewinder.Wish wish, CatalogAsOf past, Catalog.View view) {
        List<EntryId> selected = new ArrayList<>();
        try {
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

    private void assertRestored(String directory, List<String> files, String text) {
        Map<String, Content> restored = restored(directory);
        restored.values().removeIf(Content::isDirectory);
        assertThat(restored.keySet()).containsExactlyInAnyOrderElementsOf(files);
        assertThat(restored.values()).containsOnly(Scene.content(text));
    }

    private void uploadWhileSessionsExpire(List<String> photos) {
        for (String photo : photos) {
            write(List.of(photo, photo + ".session"), "photo");
            delete(photo + ".session");
            nowMillis += 1_000;
        }
    }

    @Test
    void filesThatWereUploadedBetweenOtherDeletionsReturn() {
        List<String> photos = files("d/photo", 10);
        uploadWhileSessionsExpire(photos);
        nowMillis += 6_000;
        delete(photos);
        delete("d");

        assertRestored("d", photos, "photo");
    }

    @Test
    void noFileIsMissingIfOtherDeletionsContinueUntilTheEnd() {
        List<String> photos = files("d/photo", 10);
        uploadWhileSessionsExpire(photos);
        delete(photos);
        delete("d");

        assertThat(restored("d").keySet()).containsAll(photos);
    }

    @Test
    void fileThatWasDeletedSecondsEarlierStaysDeleted() {
        write(files("d/f", 4), "text");
        delete("d/f3");
        nowMillis += 6_000;
        delete("d/f0", "d/f1", "d/f2", "d");

        assertRestored("d", files("d/f", 3), "text");
    }

    @Test
    void directoryThatWasDeletedTwiceReturnsInItsLastGeneration() {
        for (String text : List.of("old", "new")) {
            List<String> site = List.of("d/index", "d/" + text);
            write(site, text);
            delete(site);
            delete("d");
        }

        assertRestored("d", List.of("d/index", "d/new"), "new");
    }

    /// The dashboard's *Activity* screen undoes similar changes of one node together.
    @Test
    void undoOfTwoDeletionsOfADirectoryReturnsItsLastGeneration() {
        for (String text : List.of("old", "new")) {
            write(List.of("d/index"), text);
            delete("d/index", "d");
        }
        Predicate<JournalLine> isDeletion = line -> line.what() == JournalLine.What.DELETED;

        assertThat(restored(new Rewinder.Wish(
                        RelativePath.of("d"), 1, OptionalLong.empty(), edited.node, false, null, isDeletion)))
                .isEqualTo(Map.of("d", new Content.Directory(), "d/index", Scene.content("new")));
    }

    @Test
    void replacedFilesAndSubdirectoriesReturnInTheirLastGeneration() {
        write(List.of("d/index", "d/assets/old"), "old");
        delete("d/index", "d/assets/old", "d/assets");
        write(List.of("d/index", "d/assets/new"), "new");
        delete("d/index", "d/assets/new", "d/assets", "d");

        assertRestored("d", List.of("d/index", "d/assets/new"), "new");
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 6_000, 50_000})
    void slowDeletionIsUndoneCompletely(int pauseMillis) {
        List<String> all = files("d/f", 30);
        write(all, "text");
        for (String file : all) {
            nowMillis += pauseMillis;
            delete(file);
        }
        delete("d");

        assertRestored("d", all, "text");
    }

    @Test
    void largeDeletionThatWasHeldUpIsUndoneCompletely() {
        List<String> all = files("d/f", 2_500);
        write(all, "text");
        delete(all.subList(0, 64));
        nowMillis += 30_000;
        delete(all.subList(64, all.size()));
        delete("d");

        assertRestored("d", all, "text");
    }

    @Test
    void filesThatWereWrittenDuringTheDeletionReturnAsTheyWereDeleted() {
        write(List.of("d/early"), "last");
        write(List.of("d/edited"), "first");
        delete("d/early");
        write(List.of("d/edited", "d/created"), "last");
        delete("d/edited", "d/created", "d");

        assertRestored("d", List.of("d/early", "d/edited", "d/created"), "last");
    }

    @Test
    void deletionOnTwoServersAtOnceIsUndoneCompletely() {
        List<String> all = files("d/f", 6);
        write(all, "text");
        delete(all.subList(0, 3));
        edited.node = new NodeId("node2");
        delete(all.subList(3, 6));
        delete("d");

        assertRestored("d", all, "text");
    }

    @Test
    void subdirectoryReturnsWithItsDeletedParentsButWithoutTheirOtherFiles() {
        write(List.of("a/other", "a/b/c/f"), "text");
        delete("a/b/c/f", "a/other", "a/b/c", "a/b", "a");

        assertThat(restored("a/b/c")).containsOnlyKeys("a", "a/b", "a/b/c", "a/b/c/f");
    }

    @Test
    void directoryThatWasCreatedAgainGetsOnlyItsMissingFiles() {
        write(List.of("d/index", "d/photo"), "old");
        delete("d/index", "d/photo", "d");
        write(List.of("d/index", "d/temporary"), "new");
        delete("d/temporary");

        assertRestored("d", List.of("d/photo"), "old");
    }
}
