package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.replication.order.OrderedDirectories;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.scan.DirtyPaths;
import dev.lockstep.replication.scan.Hints;
import dev.lockstep.replication.watch.Hint;
import dev.lockstep.replication.watch.RecentPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Writes far more changes into a folder than the control loop may keep in memory. Every test checks, between the turns
/// of the loop, that the number of objects stays below a limit that the changes together would exceed.
final class BulkChangesTest {
    private static final int FILES = 1200;
    private static final int OBJECTS_MAX = 12 * FILES;
    /// The stores, the fixtures, and the caches whose limits the test does not lower.
    private static final List<Class<?>> NOT_COUNTED = List.of(
            SoloFolder.class,
            SteppedLoop.class,
            Catalog.class,
            IndexStore.class,
            FolderIndex.class,
            ContentStore.class,
            FolderRoot.class,
            StageTimes.class,
            Hints.class,
            OrderedDirectories.class,
            RecentPaths.class,
            DirtyPaths.class);

    private SoloFolder solo;
    private Path site;
    private Path build;
    private int objects;
    private int turns;

    enum Shape {
        FLAT,
        DIRECTORY_FOR_EACH_FILE,
        DEEP,
        ORDERED,
        ORDERED_DIRECTORIES,
        SYMLINKS,
        HARD_LINKS;

        private String path(int file) {
            return switch (this) {
                case FLAT, HARD_LINKS -> "f" + file;
                case DIRECTORY_FOR_EACH_FILE -> file % 30 + "/" + file + "/f";
                case DEEP -> "a-long-directory-name/".repeat(12) + file % 10 + "/f" + file;
                case ORDERED -> ".git/objects/" + file % 50 + "/" + file;
                case ORDERED_DIRECTORIES -> ".git/" + file % 30 + "/" + file + "/f";
                case SYMLINKS -> (file % 2 == 0 ? "files/" : "aliases/") + file;
            };
        }

        private void write(Path top, int files, String text) throws IOException {
            for (int i = 0; i < files; i++) {
                Path file = top.resolve(path(i));
                Files.createDirectories(file.getParent());
                if (this == SYMLINKS && i % 2 == 1) {
                    Files.deleteIfExists(file);
                    Files.createSymbolicLink(file, Path.of("../files"));
                } else if (this == HARD_LINKS && i % 100 > 0 && !Files.exists(file)) {
                    Files.createLink(file, top.resolve(path(i - 1)));
                } else {
                    Files.writeString(file, text + i);
                }
            }
        }
    }

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
        solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofHours(1), 64, 256 << 10);
        solo.wallClock = () -> Instant.now().plusSeconds(60);
        solo.aroundTurn = turn -> {
            turn.run();
            if (++turns % 5 == 0) {
                objects = Math.max(objects, LiveObjects.from(solo.replica(), NOT_COUNTED));
            }
        };
        site = solo.folder.resolve("site");
        build = home.resolve("build");
        solo.start();
    }

    @AfterEach
    void checkHeap() throws Exception {
        solo.close();
        assertThat(objects).as("live objects").isLessThan(OBJECTS_MAX);
    }

    @ParameterizedTest
    @EnumSource
    void treeIsSwappedForAnOldTree(Shape shape) throws Exception {
        replicate(shape, 20);
        EntryId old = solo.entry("site").id();
        shape.write(build, FILES, "new");
        rename("site", "site.old");
        moveIn();
        assertCommitted();
        assertThat(solo.entry("site.old").id()).isEqualTo(old);
    }

    @ParameterizedTest
    @EnumSource(names = {"FLAT", "DIRECTORY_FOR_EACH_FILE", "ORDERED"})
    void filesKeepTheirIdsIfTheOldTreeLeavesTheFolder(Shape shape) throws Exception {
        replicate(shape, FILES);
        List<EntryId> before = ids(shape);
        shape.write(build, FILES, "new");
        Files.move(site, build.resolveSibling("old"));
        hint("site", Hint.Cause.MOVED_OUT);
        moveIn();
        assertCommitted();
        assertThat(ids(shape)).isEqualTo(before);
    }

    @ParameterizedTest
    @EnumSource(names = {"DEEP", "ORDERED", "HARD_LINKS"})
    void treeIsRewrittenTwiceDuringAnOutage(Shape shape) throws Exception {
        replicate(shape, FILES);
        CompletableFuture<Void> majority = solo.holdProposals();
        for (String text : List.of("second", "third")) {
            shape.write(site, FILES, text);
            IntStream.range(0, FILES).forEach(i -> hint("site/" + shape.path(i), Hint.Cause.CLOSED));
            solo.pass(Duration.ofSeconds(1));
        }
        assertThat(solo.status().pending()).isGreaterThanOrEqualTo(FILES);
        majority.complete(null);
        assertCommitted();
    }

    @Test
    void orderedDirectoryKeepsItsOrderAroundADeletion() throws Exception {
        replicate(Shape.ORDERED, FILES);
        Files.delete(site.resolve(Shape.ORDERED.path(0)));
        hint("site/" + Shape.ORDERED.path(0), Hint.Cause.DELETED);
        List<String> edited = IntStream.range(1, FILES)
                .mapToObj(i -> "site/" + Shape.ORDERED.path(i))
                .toList();
        for (String path : edited) {
            Files.writeString(solo.folder.resolve(path), path);
            hint(path, Hint.Cause.CLOSED);
        }
        assertCommitted();
        assertThat(edited.stream().map(path -> solo.entry(path).revision())).isSorted();
    }

    @Test
    void markerIsCommittedAfterTheTreeThatItAnnounces() throws Exception {
        Shape.DIRECTORY_FOR_EACH_FILE.write(build, FILES, "new");
        moveIn();
        Files.writeString(site.resolve("DONE"), "done");
        hint("site/DONE", Hint.Cause.CLOSED);
        assertCommitted();
        Revision marker = solo.entry("site/DONE").revision();
        assertThat(solo.files().keySet())
                .allMatch(path -> solo.entry(path).revision().compareTo(marker) <= 0);
    }

    @Test
    void treeReplacesASymlink() throws Exception {
        Files.createSymbolicLink(site, Path.of("elsewhere"));
        solo.awaitSettled();
        Shape.FLAT.write(build, FILES, "new");
        Files.delete(site);
        hint("site", Hint.Cause.DELETED);
        moveIn();
        assertCommitted();
    }

    @Test
    void replicatedDirectoryReplacesAnotherOnlyWhenItIsComplete() throws Exception {
        replicate(Shape.FLAT, 20);
        Files.createDirectory(solo.folder.resolve("next"));
        solo.awaitSettled();
        Shape.FLAT.write(solo.folder.resolve("next"), FILES, "new");
        IntStream.range(0, FILES).forEach(i -> hint("next/f" + i, Hint.Cause.CLOSED));
        rename("site", "site.old");
        rename("next", "site");
        assertCommitted();
        Revision swap = solo.entry("site").changed();
        assertThat(solo.files().keySet())
                .allMatch(path -> solo.entry(path).revision().compareTo(swap) < 0);
    }

    @Test
    void everyFileTakesTheNameOfTheNextOne() throws Exception {
        replicate(Shape.FLAT, FILES);
        solo.stop();
        for (int i = FILES; i > 0; i--) {
            Files.move(site.resolve("f" + (i - 1)), site.resolve("f" + i));
        }
        solo.launch();
        assertCommitted();
    }

    @Test
    void treeThatWasWrittenBeforeAPowerLossIsCommitted() throws Exception {
        Files.writeString(solo.folder.resolve("letter"), "committed");
        solo.awaitSettled();
        solo.stop();
        Shape.FLAT.write(site, FILES, "new");
        Files.writeString(solo.folder.resolve("letter"), "comm");
        solo.startAfterPowerLoss(0);
        assertCommitted();
        assertThat(solo.folder.resolve("letter")).hasContent("committed");
    }

    @Test
    void haltedChangesDoNotBlockOtherFilesAndFollowWhenTheHaltEnds() throws Exception {
        Files.writeString(site, "a file");
        Shape.FLAT.write(solo.folder.resolve("lost"), 200, "old");
        solo.awaitSettled();
        solo.stop();
        Files.move(solo.folder.resolve("lost"), build);
        Files.delete(site);
        Shape.FLAT.write(site, FILES, "new");
        Shape.FLAT.write(solo.folder.resolve("other"), 100, "later");
        solo.launch();
        CompletableFuture<?> synced = solo.replica().barrier(RelativePath.of("site/f100"), false);
        solo.pass(Duration.ofSeconds(30));
        assertThat(synced).isNotDone();
        assertThat(solo.status().deletionsHalted()).isNotNull();
        assertThat(solo.recorded("other/f99")).isNotNull();
        assertThat(solo.entry("site").content()).isEqualTo(SoloFolder.file("a file"));
        solo.replica().repairs().resumeDeletions();
        assertCommitted();
    }

    /// Renamed directories cannot wait on disk, so this chain exceeds the limit for changes, but not that of the test.
    @Test
    void everyDirectoryTakesTheNameOfTheNextOne() throws Exception {
        int directories = 300;
        for (int i = 0; i < directories; i++) {
            Files.createDirectories(site.resolve("d" + i));
        }
        solo.awaitSettled();
        EntryId first = solo.entry("site/d0").id();
        solo.stop();
        for (int i = directories; i > 0; i--) {
            Files.move(site.resolve("d" + (i - 1)), site.resolve("d" + i));
        }
        solo.launch();
        assertCommitted();
        assertThat(solo.entry("site/d1").id()).isEqualTo(first);
    }

    private void replicate(Shape shape, int files) throws IOException {
        shape.write(site, files, "old");
        solo.awaitSettled();
    }

    private void moveIn() throws IOException {
        Files.move(build, site);
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("site")));
    }

    private void rename(String from, String to) throws IOException {
        Files.move(solo.folder.resolve(from), solo.folder.resolve(to));
        solo.replica().hint(new Hint.Moved(RelativePath.of(from), RelativePath.of(to)));
    }

    private void hint(String path, Hint.Cause cause) {
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), cause));
    }

    private List<EntryId> ids(Shape shape) {
        return IntStream.range(0, FILES)
                .mapToObj(i -> solo.entry("site/" + shape.path(i)).id())
                .toList();
    }

    /// Checks that the catalog equals the folder at the moment when a barrier without a rescan is passed.
    private void assertCommitted() throws IOException {
        List<Path> paths;
        try (Stream<Path> all = Files.walk(solo.folder)) {
            paths = all.skip(1).filter(path -> !path.endsWith(".lockstep")).toList();
        }
        long entries =
                solo.answer(solo.replica().barrier(false).thenApply(_ -> solo.catalog.read(Catalog.View::entries)));
        assertThat(entries).isEqualTo(paths.size());
        for (Path path : paths) {
            Content content =
                    solo.entry(solo.folder.relativize(path).toString()).content();
            if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
                assertThat(content).as("%s", path).isEqualTo(SoloFolder.file(Files.readString(path)));
            }
        }
    }
}
