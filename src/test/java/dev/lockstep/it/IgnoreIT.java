package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/// Tests that files and directories that match `.lockstepignore` are not replicated, and remain local to each
/// node.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class IgnoreIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster().embedding(1, 2);

    private static final Duration SOON = Duration.ofSeconds(30);

    private final LocalCluster cluster = SHARED.cluster();

    /// Writes the ignore rules on one node, and waits until all nodes have the rules. Most tests then check the
    /// effect on a different node, to show that the rules are replicated.
    private void rules(Node node, String rules) throws Exception {
        Files.writeString(node.folder().resolve(".lockstepignore"), rules);
        awaitSettled();
        for (Node each : cluster.nodes()) {
            assertThat(each.folder().resolve(".lockstepignore")).hasContent(rules);
        }
    }

    private static void awaitRules(String rules, Node... nodes) {
        for (Node node : nodes) {
            Await.until(
                    "the rules are on " + node.id(),
                    SOON,
                    () -> Files.readString(node.folder().resolve(".lockstepignore"))
                            .equals(rules));
        }
    }

    /// Waits until all changes are committed and written to every folder, and `verify` finds no difference.
    private void awaitSettled() {
        Await.untilAsserted("all nodes are the same", SOON, () -> {
            for (Node node : cluster.nodes()) {
                var answer = node.httpApi().sync(true, Duration.ofSeconds(10));
                assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
            }
            JsonNode report = cluster.node(1).httpApi().verify(false);
            assertThat(report.get("same").asBoolean()).as(report.toString()).isTrue();
        });
    }

    private static Set<String> paths(Area area, Node node) throws Exception {
        return new TreeSet<>(TreeImage.of(area.on(node)).items().keySet());
    }

    @Test
    void ignoredFilesAndDirectoriesStayLocalToEachNode() throws Exception {
        Area area = SHARED.area();
        rules(cluster.node(1), "*.log\n" + area.name() + "/build/\n");
        for (Node node : cluster.nodes()) {
            Files.writeString(area.on(node).resolve("a.log"), "of " + node.id());
            Files.createDirectory(area.on(node).resolve("build"));
            Files.writeString(area.on(node).resolve("build/x"), "of " + node.id());
        }
        area.write(cluster.node(2), "f", "shared");
        awaitSettled();
        long index = cluster.node(1).commitIndex();
        for (Node node : cluster.nodes()) {
            assertThat(area.on(node).resolve("a.log")).hasContent("of " + node.id());
            assertThat(area.on(node).resolve("build/x")).hasContent("of " + node.id());
            assertThat(paths(area, node)).containsExactly("a.log", "build", "build/x", "f");
        }
        Shell.in(area.on(3), "printf more >> a.log; rm -r build");
        awaitSettled();
        assertThat(cluster.node(1).commitIndex()).isEqualTo(index);
        assertThat(area.on(1).resolve("build/x")).exists();
    }

    @Test
    void newIgnoreRulesTakeEffectImmediately() throws Exception {
        Area area = SHARED.area();
        for (int round = 0; round < 20; round++) {
            String name = "late" + round;
            Shell.in(
                    cluster.node(2).folder(),
                    "printf '" + name + "\\n' > .lockstepignore && printf own > " + area.name() + "/" + name);
        }
        area.write(cluster.node(2), "f", "shared");
        awaitSettled();
        // Each round replaces the previous rule, so only the last file is still ignored. The other files have
        // been replicated.
        for (Node node : cluster.nodes()) {
            assertThat(area.on(node).resolve("late0")).exists();
            assertThat(Files.exists(area.on(node).resolve("late19"))).isEqualTo(node == cluster.node(2));
        }
    }

    @Test
    void newlyIgnoredFilesRemainOnEveryNodeButAreNotReplicated() throws Exception {
        Area area = SHARED.area();
        rules(cluster.node(1), "");
        Shell.in(area.on(1), "mkdir cache && for i in 1 2 3 4 5 6 7 8 9; do printf shared > cache/$i; done");
        area.write(cluster.node(1), "f", "shared");
        awaitSettled();
        rules(cluster.node(2), "cache/\n");
        awaitSettled();
        var forgotten = cluster.node(3).httpApi().post("/v1/forget/" + area.name() + "/cache", "{}", SOON);
        assertThat(forgotten.statusCode()).as(forgotten.body()).isEqualTo(200);
        awaitSettled();
        for (Node node : cluster.nodes()) {
            assertThat(area.on(node).resolve("cache/9")).hasContent("shared");
        }
        Files.writeString(area.on(1).resolve("cache/1"), "of node1 alone");
        Files.delete(area.on(2).resolve("cache/1"));
        awaitSettled();
        assertThat(area.on(1).resolve("cache/1")).hasContent("of node1 alone");
        assertThat(area.on(2).resolve("cache/1")).doesNotExist();
        assertThat(area.on(3).resolve("cache/1")).hasContent("shared");

        // Once the ignore rule is removed, each node replicates its local files. If two nodes have different
        // contents at the same path, both versions are kept.
        rules(cluster.node(3), "");
        cluster.awaitSame(SOON);
        area.assertContent("cache/9", "shared");
        Set<String> contents = new TreeSet<>();
        area.files(cluster.node(2)).forEach((path, digest) -> {
            if (path.startsWith("cache/1")) {
                contents.add(digest);
            }
        });
        assertThat(contents).containsExactlyInAnyOrder(digest("shared"), digest("of node1 alone"));
    }

    private static String digest(String content) {
        return Sha256.of(content.getBytes(StandardCharsets.UTF_8));
    }

    /// The file `.lockstepordered` has Windows line endings. One pattern starts with `./`, which gitignore syntax
    /// does not support.
    @Test
    void statusReportsWriteOrderPatternsThatMatchNoFiles() throws Exception {
        Path list = cluster.node(1).folder().resolve(".lockstepordered");
        Files.writeString(list, "!/\r\n./packages/\r\n");
        try {
            awaitSettled();

            String doubt = "line 2 matches nothing here: ./packages/; write /packages/";
            assertThat(cluster.node(2).status().get("unsupported").toString())
                    .contains(doubt)
                    .doesNotContain("line 1");
            assertThat(Launch.command(
                                    cluster.node(2).folder(),
                                    "doctor",
                                    "--api",
                                    cluster.node(2).http())
                            .output())
                    .contains(".lockstepordered: " + doubt);
        } finally {
            Files.delete(list);
            awaitSettled();
        }
    }

    @Test
    void ignoreFileEncodedInUtf16IsUnderstood() throws Exception {
        Area area = SHARED.area();
        Files.write(
                cluster.node(2).folder().resolve(".lockstepignore"),
                "\ufeff*.log\r\n./build/\r\n".getBytes(StandardCharsets.UTF_16LE));
        awaitSettled();
        Files.writeString(area.on(1).resolve("a.log"), "of node1");
        area.write(cluster.node(1), "f", "shared");
        awaitSettled();
        assertThat(area.on(2).resolve("a.log")).doesNotExist();

        String doubt = "line 2 matches nothing here: ./build/; write /build/";
        assertThat(cluster.node(1).status().get("unsupported").toString()).contains(doubt);
        Shell.Ended told = Launch.command(
                area.on(1), "ignored", "--api", cluster.node(1).http(), "./a.log", "new.log", area.name() + "/f");
        assertThat(told.code()).isEqualTo(1);
        assertThat(told.output())
                .contains(
                        area.name() + "/a.log: ignored by .lockstepignore:1: *.log",
                        area.name() + "/new.log: ignored by .lockstepignore:1: *.log",
                        area.name() + "/f: not ignored",
                        doubt);
        assertThat(Launch.command(
                                area.on(1), "ignored", "--api", cluster.node(1).http(), "a.log")
                        .code())
                .isZero();
    }

    @Test
    void ignoredFilesSurviveRemoteDeletionOfTheirDirectory() throws Exception {
        Area area = SHARED.area();
        rules(cluster.node(1), "*.own\n");
        Shell.in(area.on(1), "mkdir -p d/e && printf shared > d/e/f");
        awaitSettled();
        Files.writeString(area.on(2).resolve("d/e/x.own"), "of node2");
        Shell.in(area.on(1), "rm -r d");
        awaitSettled();
        assertThat(paths(area, cluster.node(1))).isEmpty();
        assertThat(paths(area, cluster.node(3))).isEmpty();
        assertThat(paths(area, cluster.node(2))).containsExactly("d", "d/e", "d/e/x.own");

        cluster.node(2).term();
        cluster.startAll();
        awaitSettled();
        assertThat(area.on(2).resolve("d/e/x.own")).hasContent("of node2");
    }

    /// The swap, backup and lock files that editors create next to a file must never appear on another node.
    @Test
    void ignoredTemporaryFilesOfEditorsNeverReachOtherNodes() throws Exception {
        Area area = SHARED.area();
        rules(cluster.node(3), "*.sw?\n*~\n4913\n.#*\n\\#*#\n");
        area.write(cluster.node(1), "f", "start");
        awaitSettled();
        Set<String> seen = new ConcurrentSkipListSet<>();
        AtomicBoolean isOver = new AtomicBoolean();
        Thread watch = Thread.ofPlatform().start(() -> {
            while (!isOver.get()) {
                for (int number = 2; number <= 3; number++) {
                    String[] names = area.on(number).toFile().list();
                    seen.addAll(names == null ? Set.of() : Set.of(names));
                }
            }
        });
        for (int save = 0; save < 50; save++) {
            Shell.in(area.on(1), """
                    printf swap > .f.swp && printf probe > 4913 && rm 4913
                    ln -s me@here .#f && printf auto > '#f#'
                    mv f f~ && printf '%s' > f && chmod 644 f
                    rm .f.swp .#f '#f#'
                    """.formatted("save " + save));
        }
        area.awaitContent("f", "save 49");
        awaitSettled();
        isOver.set(true);
        watch.join();
        assertThat(seen).containsExactly("f");
        assertThat(paths(area, cluster.node(1))).containsExactly("f", "f~");
        assertThat(area.on(1).resolve("f~")).hasContent("save 48");
        assertThat(paths(area, cluster.node(2))).containsExactly("f");
    }

    /// A node that was down receives the new rules together with the changes that other nodes made under those
    /// rules.
    @Test
    void restartedNodeKeepsNewlyIgnoredFiles() throws Exception {
        Area area = SHARED.area();
        rules(cluster.node(1), "");
        area.write(cluster.node(1), "kept.data", "shared");
        awaitSettled();
        Node third = cluster.node(3);
        third.kill9();
        Files.writeString(cluster.node(1).folder().resolve(".lockstepignore"), "*.data\n");
        Files.writeString(area.on(third).resolve("kept.data"), "edited while down");
        awaitRules("*.data\n", cluster.node(1), cluster.node(2));
        var forgotten = cluster.node(1).httpApi().post("/v1/forget/" + area.name() + "/kept.data", "{}", SOON);
        assertThat(forgotten.statusCode()).as(forgotten.body()).isEqualTo(200);
        Shell.in(area.on(1), "rm kept.data");
        cluster.startAll();
        awaitSettled();
        assertThat(area.on(third).resolve("kept.data")).hasContent("edited while down");
        assertThat(area.on(2).resolve("kept.data")).hasContent("shared");
        assertThat(area.on(1).resolve("kept.data")).doesNotExist();
    }
}
