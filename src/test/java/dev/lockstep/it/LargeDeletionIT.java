package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Deletes and then restores a large directory. Both its number of files and its size are several times the
/// minimum limits of the history.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class LargeDeletionIT {
    private static final int FLOOR_COUNT = 50;
    private static final int FLOOR_BYTES = 1 << 20;

    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster(
            "-Dlockstep.historyCountFloor=" + FLOOR_COUNT, "-Dlockstep.historyBytesFloor=" + FLOOR_BYTES);

    private static final Duration SOON = Duration.ofMinutes(4);

    private final LocalCluster cluster = SHARED.cluster();

    @Test
    void rewindRestoresALargeDeletedDirectoryDespitePruning() throws Exception {
        Area area = SHARED.area();
        Node first = cluster.node(1);
        Map<String, byte[]> files = new TreeMap<>();
        for (int i = 0; i < 6 * FLOOR_COUNT; i++) {
            files.put("data/f" + i, new SelfDescribing("n1", i, i % 10 == 0 ? FLOOR_BYTES / 5 : 500).bytes());
        }
        Files.createDirectory(area.on(first).resolve("data"));
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            Files.write(area.on(first).resolve(file.getKey()), file.getValue());
        }
        cluster.awaitSame(SOON);
        Await.until(
                "the leader has noticed the size",
                SOON,
                () -> cluster.nodes().stream()
                        .anyMatch(node -> node.logTail().contains("now depend on the peak size of the folder")));
        long moment = first.commitIndex();

        Shell.in(area.on(first), "rm -r data");
        cluster.awaitSame(SOON);
        long deletedMillis = System.currentTimeMillis();
        // Write enough versions to exceed the history limit, so that every node has to prune. A node that simply
        // pruned the oldest versions first would now lose the deleted files.
        for (int i = 0; i < 20; i++) {
            assertThat(first.httpApi()
                            .put(area.name() + "/busy", new SelfDescribing("busy", i, FLOOR_BYTES / 2).bytes())
                            .statusCode())
                    .isIn(200, 201);
        }
        for (Node node : cluster.nodes()) {
            Await.until(
                    node.id() + " has pruned",
                    SOON,
                    () -> node.status().at("/history/completeSince").asLong() > deletedMillis);
        }
        for (Node node : cluster.nodes()) {
            node.term();
        }
        cluster.startAll();

        Shell.Ended rewound = Launch.command(
                cluster.home(),
                "rewind",
                area.name() + "/data",
                "--to",
                Long.toString(moment),
                "--yes",
                "--api",
                first.http());
        assertThat(rewound.output()).contains(files.size() + " files come back");
        cluster.awaitSame(SOON);
        for (Map.Entry<String, byte[]> file : files.entrySet()) {
            area.assertContent(file.getKey(), file.getValue());
        }
        assertThat(first.httpApi().get("/metrics").body()).contains("lockstep_history_pruned_early{limit=\"none\"} 0");
    }
}
