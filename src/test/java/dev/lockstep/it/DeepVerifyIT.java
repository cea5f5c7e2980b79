package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.decay.Decay;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.rocksdb.RocksIndexStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/// Tests `verify --deep` on silent corruption: bytes in users' files change while the stat data stays the same.
/// See [Decay] for how this is simulated.
@Timeout(value = 4, unit = TimeUnit.MINUTES)
final class DeepVerifyIT {
    private static final Duration SOON = Duration.ofSeconds(40);

    private LocalCluster cluster;

    @BeforeEach
    void found() throws Exception {
        cluster = LocalCluster.planned(3, List.of()).embedding(1, 2, 3);
        cluster.startAll();
        cluster.awaitSame(SOON);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    /// Stops the given nodes, and corrupts files that have been replicated to them.
    ///
    /// @param names the files to corrupt in the folder of each of the given nodes
    private static void spoil(List<Node> nodes, String... names) throws Exception {
        for (Node node : nodes) {
            node.term();
            try (RocksIndexStore store = RocksIndexStore.open(node.state().resolve("index"));
                    FolderIndex index = new FolderIndex(store)) {
                for (String name : names) {
                    Decay.spoil(node.folder(), index, name, 100);
                }
            }
        }
    }

    @Test
    void damagedFilesAreRepairedFromPeersAndNeverReplicated() throws Exception {
        Node second = cluster.node(2);
        byte[] large = new SelfDescribing("node1", 1, 3_000_000).bytes();
        Files.write(cluster.node(1).folder().resolve("large"), large);
        Files.writeString(cluster.node(1).folder().resolve("small"), "small ".repeat(200));
        Files.writeString(cluster.node(1).folder().resolve("other"), "untouched");
        cluster.awaitSame(SOON);
        spoil(List.of(second), "large", "small");
        cluster.startAll();
        assertThat(second.httpApi().scan(Duration.ofSeconds(20)).statusCode()).isEqualTo(200);
        JsonNode shallow = cluster.node(1).httpApi().verify(false);
        assertThat(shallow.get("same").asBoolean())
                .as("the stat data does not reveal the damage")
                .isTrue();
        assertThat(Files.readAllBytes(second.folder().resolve("large"))).isNotEqualTo(large);

        Shell.Ended ended = Launch.command(
                cluster.home(), "verify", "--deep", "--api", cluster.node(1).http());
        assertThat(ended.output())
                .contains("node2: 3 files read again, 2 damaged")
                .contains("  large was damaged on disk and has been restored")
                .contains("  small was damaged on disk and has been restored")
                .contains("node3: 3 files read again, 0 damaged")
                .contains("all folders are the same");
        assertThat(ended.code()).isZero();
        for (Node node : cluster.nodes()) {
            assertThat(Files.readAllBytes(node.folder().resolve("large"))).isEqualTo(large);
            assertThat(node.folder().resolve("small")).hasContent("small ".repeat(200));
        }
        cluster.awaitSame(SOON);
        assertThat(second.httpApi().history("large").get("revisions")).hasSize(1);
        assertThat(second.httpApi().history("small").get("revisions")).hasSize(1);

        JsonNode again = second.httpApi().verify(true);
        assertThat(again.get("same").asBoolean()).as(again.toString()).isTrue();
        for (JsonNode state : again.get("deep")) {
            assertThat(state.get("damaged").size()).isZero();
            assertThat(state.get("files").asLong()).isEqualTo(3);
        }
    }

    /// If no node has an intact copy, `verify` reports this and the damaged file is left unchanged.
    @Test
    void verifyCommandReportsAFileThatIsDamagedOnAllNodes() throws Exception {
        Files.writeString(cluster.node(1).folder().resolve("f"), "content ".repeat(10_000));
        cluster.awaitSame(SOON);
        spoil(cluster.nodes(), "f");
        String spoilt = Files.readString(cluster.node(3).folder().resolve("f"));
        for (Node node : cluster.nodes()) {
            dropCopies(node);
        }
        cluster.startAll();
        Shell.Ended ended = Launch.command(
                cluster.home(),
                "verify",
                "--deep",
                "--json",
                "--api",
                cluster.node(3).http());
        assertThat(ended.code()).as(ended.output()).isNotZero();
        assertThat(ended.output()).contains("is waiting for an intact copy").contains("\"good\":false");
        assertThat(cluster.node(3).folder().resolve("f")).hasContent(spoilt);
        assertThat(cluster.node(3).status().get("inSync").asBoolean()).isFalse();
        Files.writeString(cluster.node(1).folder().resolve("f"), "written anew");
        cluster.awaitSame(SOON);
        assertThat(cluster.node(3).folder().resolve("f")).hasContent("written anew");
    }

    /// Deletes the node's spare copies of files in the directories `history` and `staged`. The Raft log has no
    /// further copy, because the test file is too large for the log.
    private static void dropCopies(Node node) throws Exception {
        for (String part : List.of("history", "staged")) {
            try (var kept = Files.list(node.state().resolve(part))) {
                for (Path path : kept.toList()) {
                    Files.delete(path);
                }
            }
        }
    }
}
