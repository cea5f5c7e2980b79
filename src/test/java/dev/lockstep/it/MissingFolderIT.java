package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests the protection against mass deletion: files that are missing only because the folder is unmounted or
/// replaced must not be deleted on other nodes.
@Timeout(value = 4, unit = TimeUnit.MINUTES)
final class MissingFolderIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofSeconds(40);
    private static final int FILES = 250;

    private final LocalCluster cluster = SHARED.cluster();

    @BeforeEach
    void fill() throws IOException {
        cluster.empty();
        Path made = Files.createDirectory(cluster.node(1).folder().resolve("d"));
        for (int i = 0; i < FILES; i++) {
            Files.writeString(made.resolve("f" + i), "content " + i);
        }
        cluster.awaitSame(SOON);
    }

    private void assertAllStandOn(Node node) {
        for (int i = 0; i < FILES; i++) {
            assertThat(node.folder().resolve("d/f" + i)).hasContent("content " + i);
        }
    }

    private void awaitHalted(Node node, String reason) {
        Await.untilAsserted(node.id() + " halts deletions", SOON, () -> {
            node.httpApi().scan(Duration.ofSeconds(10));
            assertThat(node.status().get("deletionsHalted").asString("")).contains(reason);
            assertThat(node.status().get("inSync").asBoolean()).isFalse();
        });
    }

    /// The folder is renamed. An empty directory and then a symlink are put in its place. Finally, the original
    /// folder is moved back.
    @Test
    void replacingTheFolderWhileTheNodeRunsDeletesNothing() throws Exception {
        Node first = cluster.node(1);
        Path aside = cluster.home().resolve("aside");
        Files.move(first.folder(), aside);
        Files.createDirectory(first.folder());
        awaitHalted(first, "not in its place");
        Files.delete(first.folder());
        Files.createSymbolicLink(
                first.folder(), Files.createDirectory(cluster.home().resolve("empty")));
        awaitHalted(first, "not in its place");
        Shell.in(aside, "rm d/f0");
        awaitHalted(first, "not in its place");
        assertAllStandOn(cluster.node(2));
        assertAllStandOn(cluster.node(3));
        Files.delete(first.folder());
        Files.move(aside, first.folder());
        first.httpApi().scan(Duration.ofSeconds(10));
        cluster.awaitSame(SOON);
        assertThat(cluster.node(2).folder().resolve("d/f0")).doesNotExist();
        assertThat(cluster.node(2).folder().resolve("d/f1")).hasContent("content 1");
        assertThat(first.status().get("deletionsHalted").isNull()).isTrue();
    }

    /// Simulates a file system that is not mounted when the node starts.
    @Test
    void nodeRefusesToStartIfTheFolderLooksUnmounted() throws Exception {
        Node first = cluster.node(1);
        first.term();
        Path aside = cluster.home().resolve("aside");
        Files.move(first.folder(), aside);
        first.start();
        Shell.Ended ended = first.awaitEnd();
        assertThat(ended.code()).isNotZero();
        assertThat(ended.output()).contains("has no marker").contains("mounted");
        assertAllStandOn(cluster.node(2));
        Shell.in(first.folder(), "rmdir ../" + first.id());
        Files.move(aside, first.folder());
        cluster.startAll();
        cluster.awaitSame(SOON);
        assertAllStandOn(first);
    }

    @Test
    void restoreRequestBringsBackFilesWhoseDeletionWasHalted() throws Exception {
        Node first = cluster.node(1);
        first.term();
        Shell.in(first.folder(), "rm -r d");
        cluster.startAll();
        awaitHalted(first, "lockstep resume --deletions");

        assertThat(first.httpApi().post("/v1/deletions/restore", "{}", SOON).statusCode())
                .isEqualTo(200);

        assertThat(first.httpApi().post("/v1/deletions/restore", "{}", SOON).statusCode())
                .isEqualTo(409);
        cluster.awaitSame(SOON);
        assertAllStandOn(first);
    }

    /// Almost all files are deleted while the node is down. The node waits for confirmation, and afterwards the
    /// files can be restored from the history.
    @Test
    void massDeletionDetectedAtStartupRequiresConfirmation() throws Exception {
        Node first = cluster.node(1);
        first.term();
        Shell.in(first.folder(), "rm -r d");
        cluster.startAll();
        awaitHalted(first, "lockstep resume --deletions");
        assertThat(first.status().get("deletionsHalted").asString()).startsWith(FILES + 1 + " of " + (FILES + 1));
        assertAllStandOn(cluster.node(2));
        // Other changes are still replicated while deletions are halted.
        Files.writeString(first.folder().resolve("new"), "made meanwhile");
        Await.until(
                "an edit arrives",
                SOON,
                () -> Files.exists(cluster.node(3).folder().resolve("new")));
        Shell.Ended resumed = Launch.command(cluster.home(), "resume", "--deletions", "--api", first.http());
        assertThat(resumed.code()).as(resumed.output()).isZero();
        Await.until(
                "the deletion is everywhere",
                SOON,
                () -> Files.notExists(cluster.node(2).folder().resolve("d"))
                        && Files.notExists(cluster.node(3).folder().resolve("d")));
        cluster.awaitSame(SOON);
        assertThat(cluster.node(2).httpApi().restore("d/f17").statusCode()).isEqualTo(200);
        cluster.awaitSame(SOON);
        assertThat(first.folder().resolve("d/f17")).hasContent("content 17");
    }

    /// Deletions that the node observes while it is running need no confirmation.
    @Test
    void massDeletionOnARunningNodeNeedsNoConfirmation() throws Exception {
        Shell.in(cluster.node(2).folder(), "cd d && for i in $(seq 0 199); do rm f$i; done");
        Await.until(
                "the deletion is everywhere",
                SOON,
                () -> Files.notExists(cluster.node(1).folder().resolve("d/f199"))
                        && Files.notExists(cluster.node(3).folder().resolve("d/f199")));
        cluster.awaitSame(SOON);
        assertThat(cluster.node(1).folder().resolve("d/f200")).hasContent("content 200");
        for (int i = 0; i < 200; i += 40) {
            assertThat(cluster.node(3).httpApi().restore("d/f" + i).statusCode())
                    .isEqualTo(200);
        }
        cluster.awaitSame(SOON);
        assertThat(cluster.node(1).folder().resolve("d/f160")).hasContent("content 160");
    }

    /// The file system is unmounted while the nodes run, and then mounted again. This test requires root.
    @Test
    void unmountingTheFileSystemWhileTheNodeRunsDeletesNothing() throws Exception {
        cluster.nodes().forEach(MissingFolderIT::end);
        Path home = cluster.home();
        Path real = Files.createDirectory(home.resolveSibling(home.getFileName() + "-disk"));
        try {
            assumeTrue(isMounted(real, home), "may mount");
            try {
                unmountUnderNodes(real, home);
            } finally {
                cluster.nodes().forEach(MissingFolderIT::end);
                Shell.run(real, List.of("umount", "-l", home.toString()), SOON);
            }
        } finally {
            Shell.in(real, "cp -a . '" + home + "' && rm -r '" + real + "'");
        }
    }

    /// Moves the contents of `home` to `real`, and bind-mounts `real` at `home`. Returns whether the mount
    /// succeeded.
    private static boolean isMounted(Path real, Path home) throws Exception {
        Shell.in(home, "cp -a . '" + real + "' && find . -mindepth 1 -delete");
        return Shell.run(real, List.of("mount", "--bind", real.toString(), home.toString()), SOON)
                        .code()
                == 0;
    }

    /// Unmounts the file system that holds all three folders. A node that treated the missing files as deleted
    /// would delete them on all nodes.
    private void unmountUnderNodes(Path real, Path home) throws Exception {
        cluster.startAll();
        cluster.awaitSame(SOON);
        for (int round = 0; round < Effort.of(1, 3); round++) {
            Node node = cluster.node(1 + round);
            Thread scanning = Thread.ofPlatform().start(() -> scanQuietly(node));
            Shell.in(real, "umount -l '" + home + "'");
            scanning.join();
            scanQuietly(node);
            // The state directory is on the same file system, so the node may exit instead of halting deletions.
            Await.until(
                    "the node halts deletions or exits",
                    SOON,
                    () -> !node.isAlive() || haltReason(node).contains("not in its place"));
            Shell.in(real, "mount --bind '" + real + "' '" + home + "'");
            cluster.nodes().forEach(MissingFolderIT::end);
            for (Node each : cluster.nodes()) {
                assertAllStandOn(each);
            }
            cluster.startAll();
            cluster.awaitSame(SOON);
            assertAllStandOn(node);
        }
    }

    private static String haltReason(Node node) throws InterruptedException {
        try {
            return node.status().get("deletionsHalted").asString("");
        } catch (IOException endedMeanwhile) {
            return "";
        }
    }

    private static void scanQuietly(Node node) {
        try {
            node.httpApi().scan(Duration.ofSeconds(5));
        } catch (IOException ended) {
            // The node may have exited because its state directory has disappeared. That is acceptable, because a
            // stopped node deletes nothing.
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private static void end(Node node) {
        try {
            node.kill9();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
