package dev.lockstep.cluster.members.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.cluster.members.FoundingScene;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the nodes either create exactly one cluster or keep waiting, no matter which nodes are killed,
/// wiped or misconfigured.
final class FoundingTest {
    private static final List<String> ALL = List.of("node1", "node2", "node3");
    private static final int RANDOM_RUNS = 60;

    @TempDir
    private Path temp;

    private int scenes;

    private FoundingScene scene(int nodes) {
        scenes++;
        return new FoundingScene(temp.resolve("scene" + scenes), nodes);
    }

    private FoundingScene founded() throws Exception {
        FoundingScene scene = scene(3);
        assertThat(scene.runAll(ALL)).isTrue();
        ALL.forEach(scene::runLog);
        return scene;
    }

    private static void assertOneCluster(FoundingScene scene, List<String> nodes) throws IOException {
        assertThat(scene.clusters()).hasSize(1);
        for (String node : nodes) {
            Identity identity = scene.identity(node).orElseThrow();
            assertThat(identity.self().node()).isEqualTo(new NodeId(node));
            assertThat(identity.members())
                    .extracting(Member::node)
                    .containsExactly(nodes.stream().map(NodeId::new).toArray(NodeId[]::new));
            assertThat(identity.members()).contains(identity.self());
            assertThat(scene.marker(node))
                    .contains(new FolderMarker(
                            identity.cluster(),
                            identity.self().node(),
                            identity.self().store(),
                            Optional.of(scene.config(node).state())));
        }
    }

    // --- kills ---

    @Test
    void clusterCreationSurvivesAKillAtAnyPoint() throws Exception {
        int kill = 0;
        FoundingScene scene;
        do {
            kill++;
            scene = scene(3);
            scene.killAtEvent(kill);
            assertThat(scene.runAll(ALL)).as("killed at event %d", kill).isTrue();
            assertOneCluster(scene, ALL);
        } while (scene.events() >= kill);
        assertThat(kill).as("number of kill points tested").isGreaterThan(70);
    }

    @Test
    void nodesFormOneClusterDespiteRandomCrashes() throws Exception {
        for (int seed = 1; seed <= RANDOM_RUNS; seed++) {
            Random random = new Random(seed);
            FoundingScene scene = scene(3);
            for (int i = random.nextInt(6); i >= 0; i--) {
                scene.killAtEvent(1 + random.nextInt(140));
            }
            List<String> order = new ArrayList<>(ALL);
            Collections.shuffle(order, random);
            assertThat(scene.runAll(order)).as("seed %d", seed).isTrue();
            assertOneCluster(scene, ALL);
        }
    }

    /// A wiped node must never create a second cluster, regardless of which answers it receives from its peers.
    @Test
    void killsAndWipesNeverCreateTwoClusters() throws Exception {
        for (int seed = 1; seed <= RANDOM_RUNS; seed++) {
            Random random = new Random(seed);
            FoundingScene scene = scene(3);
            scene.killAtEvent(1 + random.nextInt(140));
            for (int step = 0; step < 40; step++) {
                String node = ALL.get(random.nextInt(3));
                tryStep(scene, node);
                scene.requireOneCluster();
                if (random.nextInt(8) == 0) {
                    wipe(scene, ALL.get(random.nextInt(3)), random);
                }
            }
        }
    }

    private static void tryStep(FoundingScene scene, String node) throws IOException, InterruptedException {
        try {
            if (scene.step(node)) {
                scene.runLog(node);
            }
        } catch (StartRefused refused) {
            assertThat(refused.getMessage()).isNotBlank().doesNotContain("\n");
        }
    }

    private static void wipe(FoundingScene scene, String node, Random random) throws IOException {
        if (Files.exists(scene.config(node).state())) {
            scene.wipeState(node);
            if (random.nextBoolean()) {
                scene.wipeFolder(node);
            }
        }
    }

    /// The state directory of the wiped node gets a new id, so the founding record with the old id has to be
    /// replaced.
    @Test
    void clusterCreationCompletesEvenIfANodeIsWiped() throws Exception {
        int kill = 0;
        FoundingScene scene;
        do {
            kill++;
            scene = scene(3);
            scene.killAtEvent(kill);
            for (String node : ALL) {
                scene.step(node);
            }
            for (String node : List.of("node1", "node2")) {
                if (scene.clusters().isEmpty()
                        && Files.exists(scene.config(node).state())) {
                    scene.wipeState(node);
                }
            }
            assertThat(scene.runAll(ALL)).as("killed at event %d", kill).isTrue();
            assertOneCluster(scene, ALL);
        } while (scene.events() >= kill);
    }

    // --- waiting ---

    @Test
    void newNodeReportsWhichPeersItIsStillWaitingFor() throws Exception {
        FoundingScene scene = scene(3);
        scene.step("node3");
        scene.step("node1");
        scene.step("node3");
        assertThat(scene.told("node1")).containsExactly("waiting for [node2] to found the cluster");
        assertThat(scene.told("node3")).last().isEqualTo("waiting for [node2] to found the cluster");
        assertThat(scene.clusters()).isEmpty();
        assertThat(scene.runAll(ALL)).isTrue();
        assertOneCluster(scene, ALL);
    }

    @Test
    void nodeWithoutOtherPeersCreatesASingleNodeCluster() throws Exception {
        FoundingScene scene = scene(1);
        assertThat(scene.runAll(List.of("node1"))).isTrue();
        assertOneCluster(scene, List.of("node1"));
    }

    @Test
    void nodesWithDifferentPeerListsWaitAndReportTheMismatch() throws Exception {
        FoundingScene scene = scene(3);
        NodeConfig second = scene.config("node2");
        SortedMap<NodeId, Address> fewer = new TreeMap<>(second.peers().addresses());
        fewer.remove(new NodeId("node1"));
        scene.configure(
                "node2",
                new NodeConfig(second.node(), second.folder(), second.state(), new Peers(fewer), second.http()));
        assertThat(scene.runAll(ALL)).isFalse();
        assertThat(scene.clusters()).isEmpty();
        assertThat(scene.told("node1")).last().asString().contains("node2", "--peers", "give every node the same");
        assertThat(scene.told("node2")).last().asString().contains("node3", "--peers", "give every node the same");
        scene.configure("node2", second);
        assertThat(scene.runAll(ALL)).isTrue();
        assertOneCluster(scene, ALL);
    }

    /// Existing user files do not mean that a folder belongs to a cluster.
    @Test
    void existingFilesDoNotPreventClusterCreation() throws Exception {
        FoundingScene scene = scene(3);
        Files.createDirectories(scene.config("node2").folder());
        Files.writeString(scene.config("node2").folder().resolve("f"), "mine");
        assertThat(scene.runAll(ALL)).isTrue();
        assertThat(scene.config("node2").folder().resolve("f")).hasContent("mine");
    }

    // --- lost state ---

    @Test
    void existingMemberCanRestartWhileAllPeersAreDown() throws Exception {
        FoundingScene scene = founded();
        ALL.forEach(scene::kill);
        assertThat(scene.step("node2")).isTrue();
        assertOneCluster(scene, ALL);
    }

    @Test
    void foundersAndReplacementsNarrowTheirFoldersToThePrivateOne() throws Exception {
        Set<PosixFilePermission> ownerOnly = PosixFilePermissions.fromString("rwx------");
        FoundingScene scene = scene(3);
        Path original = Files.createDirectories(scene.config("node3").folder());
        Files.setPosixFilePermissions(original, ownerOnly);
        Files.writeString(original.resolve("salaries"), "private");
        assertThat(scene.runAll(ALL)).isTrue();
        for (String node : ALL) {
            assertThat(Files.getPosixFilePermissions(scene.config(node).folder()))
                    .isEqualTo(ownerOnly);
        }

        Path replaced = scene.config("node1").folder();
        scene.wipeState("node1");
        Files.setPosixFilePermissions(replaced, PosixFilePermissions.fromString("rwxr-xr-x"));
        scene.permitReplacement("node1");
        ALL.subList(1, 3).forEach(scene::runLog);
        assertThat(scene.step("node1")).isTrue();
        assertThat(Files.getPosixFilePermissions(replaced)).isEqualTo(ownerOnly);
    }

    @Test
    void wipedNodeIsRefusedUntilAnAdministratorPermitsTheReplacement() throws Exception {
        FoundingScene scene = founded();
        scene.wipeState("node1");
        assertThat(scene.refusal("node1"))
                .contains("node1 has no state", "lockstep members replace node1")
                .doesNotContain("\n");
        assertThat(scene.identity("node1")).isEmpty();
        scene.permitReplacement("node1");
        ALL.subList(1, 3).forEach(scene::runLog);
        assertThat(scene.step("node1")).isTrue();
        Identity joined = scene.identity("node1").orElseThrow();
        assertThat(joined.isJoiner()).isTrue();
        assertThat(scene.marker("node1"))
                .map(FolderMarker::store)
                .contains(joined.self().store());
        assertThat(scene.clusters()).hasSize(1);
        scene.kill("node1");
        assertThat(scene.step("node1")).isTrue();
    }

    @Test
    void fullyWipedNodeRefusesToStart() throws Exception {
        FoundingScene scene = founded();
        scene.wipeState("node1");
        scene.wipeFolder("node1");
        assertThat(scene.refusal("node1")).contains("lockstep members replace node1");
    }

    @Test
    void nodeWithAWipedStateDirectoryWaitsUntilAPeerAnswers() throws Exception {
        FoundingScene scene = founded();
        scene.wipeState("node1");
        scene.kill("node2");
        scene.kill("node3");
        FolderMarker marker = scene.marker("node1").orElseThrow();
        assertThat(scene.step("node1")).isFalse();
        assertThat(scene.told("node1"))
                .last()
                .asString()
                .contains("node2, node3", marker.cluster().toString(), "is empty");
        assertThat(scene.marker("node1")).contains(marker);
        scene.step("node2");
        scene.runLog("node2");
        assertThat(scene.refusal("node1")).contains("lockstep members replace node1");
    }

    /// A member that has only just started must not be mistaken for a node without a cluster.
    @Test
    void wipedNodesDoNotFormASecondCluster() throws Exception {
        FoundingScene scene = founded();
        UUID cluster = scene.clusters().iterator().next();
        ALL.forEach(scene::kill);
        for (String node : List.of("node1", "node2")) {
            scene.wipeState(node);
            scene.wipeFolder(node);
        }
        scene.step("node1");
        scene.step("node2");
        scene.step("node3");
        for (int round = 0; round < 5; round++) {
            assertThat(scene.step("node1")).isFalse();
            assertThat(scene.step("node2")).isFalse();
        }
        assertThat(scene.told("node1")).last().asString().contains(cluster.toString());
        scene.runLog("node3");
        assertThat(scene.refusal("node1")).contains("members replace node1");
        assertThat(scene.refusal("node2")).contains("members replace node2");
        assertThat(scene.clusters()).containsExactly(cluster);
    }

    /// A member that joined after the cluster was created has no founding record of its own, but must still
    /// refuse to found a second cluster.
    @Test
    void foundingMembersDoNotCreateASecondClusterAfterADiskWipe() throws Exception {
        FoundingScene scene = founded();
        scene.wipeState("node3");
        scene.permitReplacement("node3");
        ALL.subList(0, 2).forEach(scene::runLog);
        assertThat(scene.step("node3")).isTrue();
        UUID cluster = scene.clusters().iterator().next();
        for (String node : List.of("node1", "node2")) {
            scene.wipeState(node);
            scene.wipeFolder(node);
        }
        scene.kill("node3");
        for (int round = 0; round < 5; round++) {
            ALL.forEach(node -> tryStepQuietly(scene, node));
        }
        assertThat(scene.clusters()).containsExactly(cluster);
        assertThat(scene.identity("node1")).isEmpty();
    }

    private static void tryStepQuietly(FoundingScene scene, String node) {
        try {
            scene.step(node);
        } catch (StartRefused refused) {
            assertThat(refused.getMessage()).doesNotContain("\n");
        } catch (IOException | InterruptedException failed) {
            throw new AssertionError(failed);
        }
    }

    @Test
    void leftoverFolderMarkersPreventFoundingANewCluster() throws Exception {
        FoundingScene scene = founded();
        for (String node : ALL) {
            scene.wipeState(node);
        }
        scene.step("node1");
        scene.step("node2");
        Path last = scene.config("node3").folder();
        assertThat(scene.refusal("node3")).contains("remove the markers: setfattr -x user.lockstep " + last);
        assertThat(scene.clusters()).isEmpty();
        for (String node : ALL) {
            scene.kill(node);
            scene.unmark(node);
        }
        assertThat(scene.runAll(ALL)).isTrue();
        assertOneCluster(scene, ALL);
    }

    @Test
    void clusterIsNotCreatedIfAFolderBelongsToAnEarlierCluster() throws Exception {
        FoundingScene scene = founded();
        FolderMarker marker = scene.marker("node3").orElseThrow();
        for (String node : ALL) {
            scene.wipeState(node);
        }
        scene.wipeFolder("node1");
        scene.wipeFolder("node2");
        scene.step("node3");
        scene.step("node2");
        scene.step("node1");
        assertThat(scene.told("node1")).last().asString().contains("waiting for node3", "belongs to a cluster");
        assertThat(scene.clusters()).isEmpty();
        assertThat(scene.marker("node3")).contains(marker);
    }

    // --- the wrong folder or state ---

    @Test
    void errorExplainsHowToRestoreAMissingFolderMarker() throws Exception {
        FoundingScene scene = founded();
        scene.wipeFolder("node2");
        String line = scene.refusal("node2");
        Path copy = FolderMarker.copy(scene.config("node2").state());
        Path marker = scene.config("node2").folder().resolve(FolderMarker.NAME);
        assertThat(line).contains("has no marker", "mounted", "cp " + copy + " " + marker);
        assertThat(scene.marker("node2")).isEmpty();
        Files.copy(copy, marker);
        assertThat(scene.step("node2")).isTrue();
    }

    @Test
    void nodeRefusesANonEmptyFolderWithoutTheLockstepMarkerFile() throws Exception {
        FoundingScene scene = founded();
        scene.kill("node2");
        scene.unmark("node2");
        Files.writeString(scene.config("node2").folder().resolve("g"), "of another disk");
        assertThat(scene.refusal("node2")).contains("has no marker");
        assertThat(scene.marker("node2")).isEmpty();
    }

    @Test
    void nodeRefusesToStartWithAnotherNodesFolder() throws Exception {
        FoundingScene scene = founded();
        NodeConfig first = scene.config("node1");
        NodeConfig second = scene.config("node2");
        scene.kill("node1");
        scene.wipeState("node2");
        scene.configure(
                "node2", new NodeConfig(second.node(), first.folder(), second.state(), second.peers(), second.http()));
        assertThat(scene.refusal("node2")).contains("belongs to node1", "correct --id or --folder");
        assertThat(scene.marker("node1")).map(FolderMarker::node).contains(new NodeId("node1"));
    }

    @Test
    void stateDirectoryOfAnotherNodeIsRefused() throws Exception {
        FoundingScene scene = founded();
        NodeConfig second = scene.config("node2");
        scene.kill("node1");
        Path state = scene.config("node1").state();
        scene.configure(
                "node2", new NodeConfig(second.node(), temp.resolve("empty"), state, second.peers(), second.http()));
        assertThat(scene.refusal("node2")).contains("belongs to node1, not to node2", "correct --id or --state");
    }

    @Test
    void nodeRefusesToStartIfItsFolderBelongsToAnotherCluster() throws Exception {
        FoundingScene scene = founded();
        NodeConfig mine = scene.config("node1");
        NodeConfig foreign = founded().config("node1");
        scene.kill("node1");
        scene.configure(
                "node1", new NodeConfig(mine.node(), foreign.folder(), mine.state(), mine.peers(), mine.http()));
        assertThat(scene.refusal("node1")).contains("belongs to cluster", "correct --folder or --state");
    }

    @Test
    void nodeRefusesToJoinIfItsFolderBelongsToAnotherCluster() throws Exception {
        FoundingScene scene = founded();
        NodeConfig mine = scene.config("node1");
        NodeConfig foreign = founded().config("node1");
        scene.wipeState("node1");
        scene.permitReplacement("node1");
        ALL.subList(1, 3).forEach(scene::runLog);
        scene.configure(
                "node1", new NodeConfig(mine.node(), foreign.folder(), mine.state(), mine.peers(), mine.http()));
        assertThat(scene.refusal("node1")).contains("but the peers run cluster", "correct --folder or --peers");
        assertThat(scene.identity("node1")).isEmpty();
    }

    @Test
    void nodeDoesNotStartWithDataFromAnotherCluster() throws Exception {
        FoundingScene scene = founded();
        NodeConfig mine = scene.config("node1");
        NodeConfig foreign = founded().config("node1");
        scene.kill("node1");
        scene.configure(
                "node1", new NodeConfig(mine.node(), foreign.folder(), foreign.state(), mine.peers(), mine.http()));
        assertThat(scene.refusal("node1")).contains("another cluster", "correct --peers or --state");
    }

    @Test
    void replacedNodeCannotStartWithItsPreviousStateDirectory() throws Exception {
        FoundingScene scene = founded();
        scene.kill("node1");
        Path old = temp.resolve("old-state");
        Files.move(scene.config("node1").state(), old);
        scene.permitReplacement("node1");
        ALL.subList(1, 3).forEach(scene::runLog);
        assertThat(scene.step("node1")).isTrue();
        NodeConfig mine = scene.config("node1");
        scene.configure("node1", new NodeConfig(mine.node(), mine.folder(), old, mine.peers(), mine.http()));
        assertThat(scene.refusal("node1")).contains("last used with", "correct --state or --folder");
        Files.copy(FolderMarker.copy(old), mine.folder().resolve(FolderMarker.NAME));
        assertThat(scene.refusal("node1")).contains("was replaced", "empty state directory");
    }

    @Test
    void nodeThatIsNotAMemberIsRefused() throws Exception {
        FoundingScene scene = founded();
        scene.wipeState("node3");
        scene.wipeFolder("node3");
        SortedMap<NodeId, Address> listed =
                new TreeMap<>(scene.config("node3").peers().addresses());
        listed.put(new NodeId("stranger"), new Address("127.0.0.1", 8009));
        scene.configure(
                "node3",
                new NodeConfig(
                        new NodeId("stranger"),
                        temp.resolve("stranger"),
                        temp.resolve("stranger-state"),
                        new Peers(listed),
                        new Address("127.0.0.1", 0)));
        assertThat(scene.refusal("node3"))
                .contains(
                        "stranger is not a member of the peers' cluster",
                        "[node1, node2, node3]",
                        "correct --id or" + " --peers");
    }

    @Test
    void errorNamesTheDamagedIdentityFileOrFolderMarker() throws Exception {
        FoundingScene scene = founded();
        scene.kill("node1");
        Path identity = scene.config("node1").state().resolve(Identity.FILE);
        byte[] whole = Files.readAllBytes(identity);
        byte[] flipped = whole.clone();
        flipped[flipped.length / 2] ^= 1;
        Files.write(identity, flipped);
        assertThat(failure(scene, "node1")).contains(identity.toString(), "damaged", "members replace");
        Files.write(identity, whole);
        Path marker = scene.config("node1").folder().resolve(FolderMarker.NAME);
        Files.writeString(marker, "scribble");
        assertThat(failure(scene, "node1")).contains("damaged", "rm " + marker);
    }

    private static String failure(FoundingScene scene, String node) throws InterruptedException {
        try {
            scene.step(node);
            throw new AssertionError("the node started although its start should have failed");
        } catch (IOException | StartRefused refused) {
            return String.valueOf(refused.getMessage());
        }
    }
}
