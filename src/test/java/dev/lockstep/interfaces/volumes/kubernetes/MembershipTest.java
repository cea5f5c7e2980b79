package dev.lockstep.interfaces.volumes.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.interfaces.volumes.kubernetes.PodNode.Colleague;
import dev.lockstep.interfaces.volumes.kubernetes.PodNode.Condition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests how Kubernetes machines join the cluster, become ready, and leave the cluster.
final class MembershipTest {
    private static final String SECRETS = "/api/v1/namespaces/lockstep/secrets";
    private static final String SECRET = SECRETS + "/lockstep-cluster";

    @TempDir
    private Path home;

    private FakeApiServer server;
    private final List<Machine> disks = new ArrayList<>();

    /// A simulated machine with an empty disk.
    private final class Machine {
        final String name;
        final Path handed = home.resolve("disk" + disks.size());
        final OneNode node = new OneNode(handed);

        Machine(int number) {
            name = "m" + number;
            disks.add(this);
            server.put("/api/v1/nodes/" + name, "{}");
            server.put("/api/v1/namespaces/lockstep/pods/" + name, """
                    {"spec": {"nodeName": "%s"}, "status": {"hostIP": "192.0.2.%d"}}""".formatted(name, number));
        }

        Optional<String> round() throws IOException, InterruptedException {
            return new Formation(server.client, node, name, new PodFiles(handed)).round();
        }

        boolean mayFound() {
            return Files.exists(handed.resolve("found"));
        }
    }

    @BeforeEach
    void start() throws IOException {
        server = new FakeApiServer(home);
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void want(int pods) {
        server.put(
                "/apis/apps/v1/namespaces/lockstep/daemonsets/lockstep",
                "{\"status\": {\"desiredNumberScheduled\": " + pods + "}}");
    }

    private List<Machine> three() {
        want(3);
        return List.of(new Machine(1), new Machine(2), new Machine(3));
    }

    private static void settle(List<Machine> machines) throws Exception {
        for (int i = 0; i < 2 * machines.size(); i++) {
            var _ = machines.get(i % machines.size()).round();
        }
    }

    private List<Machine> members() throws Exception {
        List<Machine> all = three();
        settle(all);
        all.forEach(one -> one.node.hasState = true);
        settle(all);
        return all;
    }

    @Test
    void exactlyOneMachineCreatesTheClusterWhenAllPodsAreRunning() throws Exception {
        List<Machine> all = three();
        settle(all.subList(0, 2));
        assertThat(all.getFirst().round()).get().asString().contains("2 of 3");
        assertThat(all).noneMatch(one -> Files.exists(one.handed.resolve("with")));

        settle(all);
        assertThat(all).filteredOn(Machine::mayFound).hasSize(1);
        Path secret = all.getFirst().handed.resolve("secret");
        assertThat(Files.readString(secret)).matches("[0-9a-f]{64}");
        assertThat(Files.getPosixFilePermissions(secret)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        for (Machine one : all) {
            assertThat(one.handed.resolve("secret")).hasSameTextualContentAs(secret);
            assertThat(one.handed.resolve("with")).hasContent("192.0.2.1,192.0.2.2,192.0.2.3");
        }
    }

    @Test
    void firstPodDoesNotCreateTheClusterUntilAllExpectedPodsExist() throws Exception {
        Machine first = new Machine(1);
        for (int wanted : new int[] {0, 2}) {
            want(wanted);
            settle(List.of(first));
            assertThat(first.mayFound()).isFalse();
        }
        want(1);
        settle(List.of(first));
        assertThat(first.mayFound()).isTrue();
    }

    @Test
    void onlyOneMachineWinsTheRaceToCreateTheCluster() throws Exception {
        List<Machine> all = three();
        server.before("POST " + SECRETS, () -> settle(all.subList(1, 2)));
        settle(all.subList(0, 1));
        server.before("PUT " + SECRET, () -> server.before("PUT " + SECRET, () -> settle(all.subList(0, 1))));
        assertThat(all.getLast().round()).get().asString().startsWith("joining");
        assertThat(all).filteredOn(Machine::mayFound).containsExactly(all.getFirst());
    }

    @Test
    void clusterIsNotRecreatedAfterAllMachinesLoseTheirState() throws Exception {
        List<Machine> old = members();
        old.forEach(one -> one.node.hasState = false);
        settle(old);
        settle(three());
        assertThat(disks).noneMatch(Machine::mayFound);
    }

    @Test
    void noSecondClusterIsCreatedAfterTheKubernetesSecretIsDeleted() throws Exception {
        List<Machine> old = members();
        server.delete(SECRET);
        want(4);
        Machine added = new Machine(4);
        settle(List.of(added));
        settle(old);
        settle(List.of(added));
        assertThat(added.mayFound()).isFalse();
        assertThat(added.handed.resolve("secret"))
                .hasSameTextualContentAs(old.getFirst().handed.resolve("secret"));
    }

    @Test
    void leftoverPersistentVolumePreventsClusterCreation() throws Exception {
        server.put("/api/v1/persistentvolumes/old", """
                {"metadata": {"name": "old"}, "spec": {"csi": {"driver": "csi.lockstep.dev"}}}""");
        List<Machine> all = three();
        settle(all);
        assertThat(all).noneMatch(Machine::mayFound);
        assertThat(all.getFirst().round()).get().asString().contains("PersistentVolume old");
    }

    private OneNode leaderOf(String... others) throws Exception {
        OneNode leader = members().getFirst().node;
        for (String name : others) {
            leader.colleagues.add(new Colleague(name, true, false));
        }
        return leader;
    }

    @Test
    void memberIsRemovedWhenItsKubernetesNodeIsDeleted() throws Exception {
        OneNode leader = leaderOf("m2", "m3", "backup");
        server.delete("/api/v1/nodes/m3");
        new DeletedNodes(server.client, leader).round();
        assertThat(leader.members()).containsExactlyInAnyOrder("m1", "m2", "backup");
    }

    @Test
    void failedRemovalOfOneMemberDoesNotBlockOtherRemovals() throws Exception {
        OneNode leader = leaderOf("m2", "m3");
        server.delete("/api/v1/nodes/m2");
        server.delete("/api/v1/nodes/m3");
        leader.indispensable.add("m2");
        DeletedNodes deleted = new DeletedNodes(server.client, leader);
        assertThatIOException().isThrownBy(deleted::round).withMessage("m2 stays a member");
        assertThat(leader.members()).containsExactlyInAnyOrder("m1", "m2");

        leader.indispensable.clear();
        deleted.round();
        assertThat(leader.members()).containsExactly("m1");
    }

    @ParameterizedTest
    @CsvSource({"403, {}", "503, {}", "404, {}", "404, page not found"})
    void apiServerErrorDoesNotRemoveAnyMember(int status, String body) throws Exception {
        OneNode leader = leaderOf("m2");
        server.answerOnce("GET /api/v1/nodes/m2", status, body);
        assertThatIOException().isThrownBy(new DeletedNodes(server.client, leader)::round);
        assertThat(leader.members()).contains("m2");
    }

    @Test
    void rollingUpdateWaitsUntilTheClusterHasThreeVoters() throws Exception {
        OneNode node = new OneNode(home);
        node.colleagues.addAll(List.of(new Colleague("m2", true, false), new Colleague("m4", false, true)));
        RolloutGate gate = new RolloutGate(node, "m4");
        assertThat(gate.obstacle()).contains("the node is not a voter yet");
        assertThat(new RolloutGate(node, "m1").obstacle()).isEmpty();

        node.colleagues.add(new Colleague("m3", true, false));
        assertThat(gate.obstacle()).isEmpty();
    }

    @Test
    void rollingUpdateWaitsOnlyForFilesCommittedBeforeTheNodeCaughtUp() throws Exception {
        OneNode node = new OneNode(home);
        RolloutGate gate = new RolloutGate(node, "m1");
        node.condition = new Condition(true, false, 0);
        assertThat(gate.obstacle()).get().asString().contains("catching up");
        node.condition = new Condition(true, true, 10);
        assertThat(gate.obstacle()).contains("the node is fetching files");

        node.placedIndex = 10;
        node.condition = new Condition(true, true, 20);
        assertThat(gate.obstacle()).isEmpty();

        node.isRunning = false;
        assertThat(gate.obstacle()).contains("no node answers");
        node.isRunning = true;
        assertThat(gate.obstacle()).contains("the node is fetching files");
    }

    @Test
    void podIsNotReadyUntilAllVersionsAreOnAMajorityOfTheVoters() throws Exception {
        OneNode node = new OneNode(home);
        node.colleagues.addAll(List.of(
                new Colleague("m2", true, false), new Colleague("m3", true, false), new Colleague("m4", false, true)));
        RolloutGate gate = new RolloutGate(node, "m4");
        node.isRedundant = false;
        assertThat(gate.obstacle()).get().asString().contains("only one machine");
        node.isRedundant = true;
        assertThat(gate.obstacle()).isEmpty();
        node.isRedundant = false;
        assertThat(gate.obstacle()).as("another machine is being replaced").isEmpty();
        node.transferVote("m3", "m4");
        assertThat(gate.obstacle()).as("this machine has become a voter").isPresent();
    }
}
