package dev.lockstep.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests concurrent edits on nodes that have not seen each other's changes. Most tests pause node3 with SIGSTOP,
/// so that changes in its folder are certain to be based on an old revision. The files that a test writes on the
/// paused node are labelled with the word "apart".
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class ConflictsIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster().embedding(1, 2);

    private static final Duration SOON = Duration.ofMinutes(1);

    private final LocalCluster cluster = SHARED.cluster();
    private final Node first = cluster.node(1);
    private final Node third = cluster.node(3);

    /// Three nodes write the same file simultaneously, and every version must be kept. A version may end up in
    /// the history if another node received it before overwriting it. Otherwise, the losing version becomes a
    /// conflict copy.
    @Test
    void simultaneousEditsGiveTheSameResultOnAllNodes() throws Exception {
        Area area = SHARED.area();
        int rounds = Integer.getInteger("lockstep.rounds", Effort.of(26, 800));
        for (int round = 0; round < rounds; round++) {
            Files.write(area.on(1).resolve("f" + round + ".txt"), text("base", round));
        }
        cluster.awaitSame(SOON);
        CyclicBarrier together = new CyclicBarrier(3);
        try (VersionReader reader = VersionReader.of(area.on(third).resolve("f0.txt"), Duration.ofMillis(2));
                ExecutorService threads = Executors.newFixedThreadPool(3)) {
            List<Future<?>> work = new ArrayList<>();
            for (Node node : cluster.nodes()) {
                work.add(threads.submit(() -> {
                    for (int round = 0; round < rounds; round++) {
                        together.await();
                        if (writers(round).contains(node)) {
                            Files.write(area.on(node).resolve("f" + round + ".txt"), text(node.id(), round));
                        }
                    }
                    return null;
                }));
            }
            for (Future<?> writer : work) {
                var _ = writer.get();
            }
            cluster.awaitSame(Duration.ofMinutes(2));
            reader.assertWhole();
        }
        for (int round = 0; round < rounds; round++) {
            assertKeptOrHistory(area, round);
        }
    }

    /// Returns the nodes that write in this round. In every fifth round, node3 only reads.
    private List<Node> writers(int round) {
        return cluster.nodes().subList(0, round % 5 == 0 ? 2 : 3);
    }

    private void assertKeptOrHistory(Area area, int round) throws Exception {
        String stem = "f" + round;
        var standing = area.files(first);
        standing.keySet().removeIf(name -> !name.equals(stem + ".txt") && !name.startsWith(stem + "%20(conflict%20"));
        assertThat(standing)
                .as("round %d", round)
                .containsKey(stem + ".txt")
                .hasSizeLessThanOrEqualTo(writers(round).size());
        String history = first.httpApi()
                .get("/v1/history/" + area.name() + "/" + stem + ".txt")
                .body();
        for (Node node : writers(round)) {
            String digest = Sha256.of(text(node.id(), round));
            assertThat(standing.containsValue(digest) || history.contains(digest))
                    .as(
                            "%s of round %d is at its name, in a copy or in history; there are %s, history says %s",
                            node.id(), round, standing, history)
                    .isTrue();
        }
    }

    private static byte[] text(String writer, int round) {
        return new SelfDescribing(writer, round, 500 + round).bytes();
    }

    @Test
    void editOfAnOutdatedFileDoesNotOverwriteTheNewerVersion() throws Exception {
        Area area = SHARED.area();
        area.write(first, "f.txt", "base");
        area.awaitSameAndKept(SOON);
        third.stop();
        area.write(first, "f.txt", "seen by the majority");
        area.awaitContent(cluster.node(2), "f.txt", "seen by the majority");
        area.writeUnseen(third, "f.txt", "written apart");
        third.cont();
        area.awaitSameAndKept(SOON);
        area.assertContent("f.txt", "seen by the majority");
        assertThat(area.files(third)).hasSize(2);
    }

    @Test
    void conflictCopyIsRemovedOnceTheOriginalHasTheSameContent() throws Exception {
        Area area = SHARED.area();
        area.write(first, "f.txt", "base");
        area.awaitSameAndKept(SOON);
        third.stop();
        area.write(first, "f.txt", "release 1");
        area.awaitContent(cluster.node(2), "f.txt", "release 1");
        Files.writeString(area.on(third).resolve("f.txt"), "release 2");
        third.cont();
        Await.until("there is a conflict copy", SOON, () -> area.files(first).size() == 2);
        cluster.awaitSame(SOON);
        String copy = area.files(first).firstKey();

        area.write(first, "f.txt", "release 2");

        Await.until(
                "the conflict copy is removed", SOON, () -> area.files(first).size() == 1);
        cluster.awaitSame(SOON);
        area.assertPaths("f.txt");
        assertThat(first.httpApi().restore(area.name() + "/" + copy).statusCode())
                .isEqualTo(200);
        cluster.awaitSame(SOON);
        assertThat(area.files(third)).hasSize(2).containsKey(copy);
    }

    @Test
    void offlineEditAndConcurrentOnlineEditAreBothKept() throws Exception {
        Area area = SHARED.area();
        area.write(first, "f.txt", "base");
        area.write(first, "mine.txt", "base");
        area.awaitSameAndKept(SOON);
        third.kill9();
        area.write(first, "f.txt", "edited online");
        area.writeUnseen(third, "f.txt", "edited offline");
        area.write(third, "mine.txt", "only offline");
        third.start();
        cluster.awaitReady();
        area.awaitSameAndKept(SOON);
        area.assertContent("f.txt", "edited online");
        area.assertContent("mine.txt", "only offline");
        assertThat(area.files(first)).hasSize(3);
    }

    /// Covers both commit orders. For one file, the deletion is committed before the edit. For the other file,
    /// the edit is committed before the deletion.
    @Test
    void editSurvivesDeletionOnAnotherNode() throws Exception {
        Area area = SHARED.area();
        area.write(first, "edited-apart", "base");
        area.write(first, "deleted-apart", "base");
        area.awaitSameAndKept(SOON);
        third.stop();
        area.write(third, "edited-apart", "edit of what is deleted");
        Files.delete(area.on(first).resolve("edited-apart"));
        Files.delete(area.on(third).resolve("deleted-apart"));
        area.write(first, "deleted-apart", "edit of what is deleted");
        Await.until(
                "node2 has the changes of node1",
                SOON,
                () -> !Files.exists(area.on(2).resolve("edited-apart")));
        third.cont();
        area.awaitSameAndKept(SOON);
        area.assertPaths("edited-apart", "deleted-apart");
        area.assertContent("edited-apart", "edit of what is deleted");
        area.assertContent("deleted-apart", "edit of what is deleted");
    }

    @Test
    void concurrentCreationsMakeAConflictCopyOnlyIfContentsDiffer() throws Exception {
        Area area = SHARED.area();
        third.stop();
        area.write(first, "equal.txt", "the same");
        area.write(first, "unequal.txt", "here");
        area.awaitContent(cluster.node(2), "unequal.txt", "here");
        area.write(third, "equal.txt", "the same");
        area.writeUnseen(third, "unequal.txt", "there");
        third.cont();
        area.awaitSameAndKept(SOON);
        area.assertContent("equal.txt", "the same");
        area.assertContent("unequal.txt", "here");
        assertThat(area.files(first)).hasSize(3);
        Await.until(
                "the copy is listed",
                SOON,
                () -> first.httpApi().get("/v1/conflicts").body().contains("unequal (conflict"));
    }

    @Test
    void newFileSurvivesConcurrentDeletionOfTheParentDirectory() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(first), "mkdir d && printf old > d/old");
        cluster.awaitSame(SOON);
        third.stop();
        area.write(third, "d/new", "made apart");
        Shell.in(area.on(first), "rm -r d");
        Await.until(
                "node2 has the changes of node1",
                SOON,
                () -> !Files.exists(area.on(2).resolve("d")));
        third.cont();
        area.awaitSameAndKept(SOON);
        area.assertPaths("d", "d/new");
    }

    @Test
    void fileAndDirectoryWithTheSameNameAreBothKept() throws Exception {
        Area area = SHARED.area();
        third.stop();
        Shell.in(area.on(first), "mkdir x && printf in > x/f");
        area.writeUnseen(third, "x", "a file of that name");
        area.writeUnseen(first, "y", "another file");
        Shell.in(area.on(third), "mkdir y && printf in > y/f");
        Await.until(
                "node2 has the changes of node1",
                SOON,
                () -> Files.exists(area.on(2).resolve("x/f")));
        area.awaitContent(cluster.node(2), "y", "another file");
        third.cont();
        cluster.awaitSame(SOON);
        area.assertContent("x/f", "in");
        area.assertContent("y/f", "in");
        assertThat(area.files(third).values())
                .contains(Sha256.of("a file of that name".getBytes(UTF_8)), Sha256.of("another file".getBytes(UTF_8)));
    }

    @Test
    void manySimultaneousConflictsKeepEveryEdit() throws Exception {
        Area area = SHARED.area();
        for (int i = 0; i < 200; i++) {
            area.write(first, "f" + i + ".txt", "base " + i);
        }
        area.awaitSameAndKept(SOON);
        third.stop();
        for (int i = 0; i < 200; i++) {
            area.write(first, "f" + i + ".txt", "majority " + i);
            area.writeUnseen(third, "f" + i + ".txt", "apart " + i);
        }
        area.awaitContent(cluster.node(2), "f199.txt", "majority 199");
        third.cont();
        area.awaitSameAndKept(SOON);
        assertThat(area.files(first)).hasSize(400);
        for (int i = 0; i < 200; i++) {
            area.assertContent("f" + i + ".txt", "majority " + i);
        }
    }

    /// Applying both moves would create a cycle of directories.
    @Test
    void movingTwoDirectoriesIntoEachOtherLosesNoFiles() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(first), "mkdir a b && printf a > a/in-a && printf b > b/in-b");
        cluster.awaitSame(SOON);
        third.stop();
        Shell.in(area.on(first), "mv a b/a");
        Shell.in(area.on(third), "mv b a/b");
        Await.until(
                "node2 has the changes of node1",
                SOON,
                () -> Files.exists(area.on(2).resolve("b/a/in-a")));
        third.cont();
        cluster.awaitSame(SOON);
        List<String> files = new ArrayList<>(area.files(first).keySet());
        files.sort(Comparator.naturalOrder());
        assertThat(files).as("both files, each once").hasSize(2);
        assertThat(String.join(" ", files)).contains("in-a").contains("in-b");
    }

    @Test
    void mergeSettlesOnlyTheConflictsWhoseChangesDoNotOverlap() throws Exception {
        Area area = SHARED.area();
        String rows =
                IntStream.range(0, 5_000).mapToObj(row -> "row " + row + "\r\n").collect(Collectors.joining());
        for (String name : List.of("apart.csv", "same-line.csv")) {
            Files.writeString(area.on(1).resolve(name), rows);
        }
        cluster.awaitSame(SOON);
        third.stop();
        Files.writeString(area.on(1).resolve("apart.csv"), rows.replace("row 7\r", "first\r"));
        Files.writeString(area.on(1).resolve("same-line.csv"), rows.replace("row 7\r", "first\r"));
        Files.writeString(area.on(3).resolve("apart.csv"), rows.replace("row 8\r", "third\r"));
        Files.writeString(area.on(3).resolve("same-line.csv"), rows.replace("row 7\r", "third\r"));
        third.cont();
        cluster.awaitSame(SOON);
        assertThat(area.files(first)).hasSize(4);
        assertThat(Launch.command(
                                area.on(1),
                                ("conflicts settle . --merge --dry-run --show --api " + first.http()).split(" "))
                        .output())
                .contains("apart.csv would become:", "row 6\nfirst\nthird\nrow 9", "same-line.csv would not be merged");

        Shell.Ended ended = Launch.command(
                first.folder(),
                "conflicts",
                "settle",
                "--merge",
                "--api",
                cluster.node(2).http(),
                area.name());

        assertThat(ended.code()).isEqualTo(1);
        assertThat(ended.output())
                .contains("1 conflict is settled")
                .containsPattern("same-line .* change the same lines");
        cluster.awaitSame(SOON);
        assertThat(area.files(third)).hasSize(3);
        assertThat(Files.readString(area.on(3).resolve("apart.csv")))
                .isEqualTo(rows.replace("row 7\r", "first\r").replace("row 8\r", "third\r"));
    }
}
