package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.InlineContents;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.watch.Hint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.Gatherers;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the cost of a folder with the cost of a folder that is ten times as large. Three measures must not
/// grow much: the number of live objects, the work in the longest iteration of the control loop, and the work per
/// file.
///
/// Work is measured in reads and writes of the folder index's database. The memory limits of the control loop are
/// lowered, so that even the small folder exceeds them.
final class ScalingTest {
    private static final int FILES = 1200;
    private static final int IN_DIRECTORY = 200;
    /// The types whose objects are not counted: the storage classes, the test fixtures, and bounded caches that
    /// the small folder does not fill.
    private static final List<Class<?>> NOT_COUNTED = List.of(
            SoloFolder.class,
            SteppedLoop.class,
            PeerFiles.class,
            Catalog.class,
            IndexStore.class,
            FolderIndex.class,
            ContentStore.class,
            InlineContents.class,
            FolderRoot.class,
            StageTimes.class);

    private record Cost(int liveObjects, long longestTurn, double workForEachFile) {}

    private interface Operation {
        void run() throws Exception;
    }

    @Test
    void heapUsageAndPerFileWorkDoNotGrowWithFolderSize(@TempDir Path home) throws Exception {
        Map<String, Cost> small = costs(home.resolve("small"), FILES);
        Map<String, Cost> large = costs(home.resolve("large"), 10 * FILES);

        SoftAssertions soft = new SoftAssertions();
        small.forEach((operation, before) -> {
            Cost after = Objects.requireNonNull(large.get(operation));
            System.out.println(operation + ": " + before + " -> " + after);
            soft.assertThat(after.liveObjects())
                    .as("%s: live objects", operation)
                    .isLessThan(2 * Math.max(FILES, before.liveObjects()));
            soft.assertThat(after.longestTurn())
                    .as("%s: longest turn", operation)
                    .isLessThan(2 * Math.max(FILES, before.longestTurn()));
            soft.assertThat(after.workForEachFile())
                    .as("%s: work", operation)
                    .isLessThan(1.3 * before.workForEachFile());
        });
        soft.assertThat(Objects.requireNonNull(large.get("renaming")).workForEachFile() * 10)
                .as("the total work of a directory rename")
                .isLessThan(2 * Objects.requireNonNull(small.get("renaming")).workForEachFile());
        soft.assertAll();
    }

    /// The commits arrive through the log, faster than their contents can be fetched.
    @Test
    void heapUsageDoesNotGrowWithPendingDownloads(@TempDir Path home) throws Exception {
        int small = liveObjectsWithBacklog(home.resolve("small"), FILES / 4);
        int large = liveObjectsWithBacklog(home.resolve("large"), 10 * FILES / 4);
        assertThat(large).isLessThan(2 * small);
    }

    /// A returning member applies the log before it writes to its folder.
    @Test
    void heapUsageDoesNotGrowWhileTheCatalogCatchesUp(@TempDir Path home) throws Exception {
        for (int inCommit : new int[] {1, 20}) {
            int small = liveObjectsBeforeTheFirstTurn(home.resolve("small" + inCommit), FILES / 4, inCommit);
            int large = liveObjectsBeforeTheFirstTurn(home.resolve("large" + inCommit), 10 * FILES / 4, inCommit);
            assertThat(large).as("with %d changes in each commit", inCommit).isLessThan(2 * small);
        }
    }

    private static int liveObjectsBeforeTheFirstTurn(Path home, int files, int inCommit) throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofHours(1), 128, 128 << 12);
            solo.launchAfterKill();
            LongAccumulator live = new LongAccumulator(Math::max, 0);
            for (List<String> paths : PeerFiles.paths("uploads", files, IN_DIRECTORY).stream()
                    .gather(Gatherers.windowFixed(inCommit))
                    .toList()) {
                solo.peerCommits(
                        paths.stream()
                                .<Change>map(path -> new Change.Put(
                                        solo.entryPath(path),
                                        Optional.empty(),
                                        Revision.NONE,
                                        SoloFolder.file("text"),
                                        new Attributes(0644, 0)))
                                .toList(),
                        "text");
                solo.pass(Duration.ofMillis(1));
                if (solo.logIndex() * inCommit % 20 == 0) {
                    live.accumulate(LiveObjects.from(solo.replica(), NOT_COUNTED));
                }
            }
            assertThat(solo.files()).isEmpty();
            solo.replica().caughtUp();
            solo.answer(solo.replica().placed(solo.logIndex(), Set.of()));
            assertThat(solo.files()).hasSize(files);
            return live.intValue();
        } finally {
            solo.close();
        }
    }

    private static int liveObjectsWithBacklog(Path home, int files) throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofHours(1), 128, 128 << 12);
            PeerFiles peer = new PeerFiles(solo);
            List<String> paths = PeerFiles.paths("uploads", files, IN_DIRECTORY);
            peer.withheld.addAll(paths);
            solo.start();
            paths.forEach(peer::commit);
            solo.pass(Duration.ofSeconds(1));
            assertThat(solo.status().toPlace()).isGreaterThanOrEqualTo(files);
            return LiveObjects.from(solo.replica(), NOT_COUNTED);
        } finally {
            solo.close();
        }
    }

    private static Map<String, Cost> costs(Path home, int files) throws Exception {
        SoloFolder solo = new SoloFolder(home);
        try {
            solo.thresholds = new FolderReplica.Thresholds(true, Duration.ofHours(1), 128, 128 << 12);
            PeerFiles peer = new PeerFiles(solo);
            List<String> paths = PeerFiles.paths("uploads", files, IN_DIRECTORY);
            solo.start();
            Map<String, Cost> costs = new LinkedHashMap<>();
            costs.put("joining", measure(solo, files, () -> {
                peer.installSnapshot(paths);
                solo.answer(solo.replica().placed(solo.logIndex(), Set.of()));
            }));
            assertThat(solo.files()).hasSize(files);
            solo.stop();
            costs.put("restarting", measure(solo, files, solo::start));
            solo.pass(Duration.ofSeconds(1));
            costs.put("renaming", measure(solo, files, () -> {
                Files.move(solo.folder.resolve("uploads"), solo.folder.resolve("media"));
                solo.replica().hint(new Hint.Moved(RelativePath.of("uploads"), RelativePath.of("media")));
                solo.barrier(false);
            }));
            costs.put("deleting", measure(solo, files, () -> {
                for (String path : paths) {
                    Files.delete(solo.folder.resolve(path.replace("uploads", "media")));
                }
                solo.replica().repairs().resumeDeletions();
                solo.barrier(false);
            }));
            assertThat(solo.catalog.read(Catalog.View::entries)).isEqualTo(files / IN_DIRECTORY + 1);
            return costs;
        } finally {
            solo.close();
        }
    }

    private static Cost measure(SoloFolder solo, int files, Operation operation) throws Exception {
        LongAccumulator live = new LongAccumulator(Math::max, 0);
        LongAccumulator longest = new LongAccumulator(Math::max, 0);
        long before = solo.records.operations();
        solo.aroundTurn = turn -> {
            long began = solo.records.operations();
            turn.run();
            longest.accumulate(solo.records.operations() - began);
            live.accumulate(LiveObjects.from(solo.replica(), NOT_COUNTED));
        };
        operation.run();
        solo.aroundTurn = Runnable::run;
        return new Cost(live.intValue(), longest.get(), (double) (solo.records.operations() - before) / files);
    }
}
