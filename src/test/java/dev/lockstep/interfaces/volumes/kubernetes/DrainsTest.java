package dev.lockstep.interfaces.volumes.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which machines a drain may take away. A machine may be drained if it has no guard.
final class DrainsTest {
    private static final String PODS = "/api/v1/namespaces/lockstep/pods";
    private static final String BUDGETS = "/apis/policy/v1/namespaces/lockstep/poddisruptionbudgets";
    private static final String TEMPLATE = "/api/v1/namespaces/lockstep/podtemplates/lockstep-drain-guard";
    private static final String CORDONED = "\"spec\": {\"unschedulable\": true}";
    private static final String SCHEDULABLE = "\"spec\": {}";

    private final FakeApiServer server;
    private final OneNode node;
    private final Drains drains;

    DrainsTest(@TempDir Path home) throws IOException {
        server = new FakeApiServer(home);
        node = new OneNode(home);
        drains = new Drains(server.client, node, InstantSource.system());
        server.put(TEMPLATE, "{\"template\": {\"metadata\": {}, \"spec\": {\"containers\": []}}}");
        node.colleagues.clear();
        List.of("m1", "m2", "m3").forEach(name -> join(name, true));
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private void join(String name, boolean votes) {
        node.colleagues.add(new PodNode.Colleague(name, votes, !votes));
        set(name, SCHEDULABLE);
    }

    private void set(String name, String fields) {
        server.put("/api/v1/nodes/" + name, "{" + fields + "}");
    }

    private void settle() throws Exception {
        for (int round = 0; round < 5; round++) {
            drains.round();
        }
    }

    private List<String> guarded() {
        assertThat(server.all(BUDGETS)).hasSameSizeAs(server.all(PODS));
        return server.all(PODS).stream()
                .map(pod -> pod.at("/spec/nodeName").asString())
                .toList();
    }

    private List<String> voters() {
        return node.colleagues.stream()
                .filter(PodNode.Colleague::votes)
                .map(PodNode.Colleague::name)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                CORDONED,
                "\"spec\": {\"taints\": [{\"key\": \"ToBeDeletedByClusterAutoscaler\"}]}",
                "\"spec\": {\"taints\": [{\"key\": \"karpenter.sh/disrupted\"}]}",
                "\"metadata\": {\"deletionTimestamp\": \"2026-12-21T13:00:00Z\", \"finalizers\": [\"cloud\"]}"
            })
    void voteMovesFromALeavingMachineToOneThatStays(String mark) throws Exception {
        join("m4", false);
        join("m5", false);
        set("m4", CORDONED);
        settle();
        assertThat(guarded()).containsExactly("m1", "m2", "m3");
        set("m2", mark);
        settle();
        assertThat(voters()).containsExactly("m1", "m3", "m5");
        assertThat(guarded()).containsExactly("m1", "m3", "m5");
    }

    @Test
    void drainWaitsWhileFilesAreCopiedAndOnlyOneReaderIsPromoted() throws Exception {
        join("m4", false);
        join("m5", false);
        node.indispensable.add("m1");
        set("m1", CORDONED);
        settle();
        assertThat(guarded()).containsExactly("m1", "m2", "m3", "m4");
        assertThat(server.all("/api/v1/namespaces/default/events").toString()).contains("still copying");
        node.indispensable.clear();
        settle();
        assertThat(guarded()).containsExactly("m2", "m3", "m4");
    }

    @Test
    void withoutASpareMachineOneVoterAtATimeCanBeRebooted() throws Exception {
        set("m2", CORDONED);
        settle();
        node.silent.add("m2");
        set("m1", CORDONED);
        settle();
        assertThat(guarded()).containsExactly("m1", "m3");
        set("m2", SCHEDULABLE);
        settle();
        assertThat(guarded()).as("m2 is still starting").containsExactly("m1", "m2", "m3");
        node.silent.clear();
        settle();
        assertThat(guarded()).containsExactly("m2", "m3");
    }

    @Test
    void oneOfTwoVotersIsNeverReleased() throws Exception {
        node.remove("m3");
        set("m1", CORDONED);
        settle();
        assertThat(guarded()).containsExactly("m1", "m2");
    }

    @Test
    void guardThatHasEndedIsReplacedAndGuardsCanBeSwitchedOff() throws Exception {
        settle();
        server.all(PODS).getFirst().putObject("status").put("phase", "Failed");
        settle();
        assertThat(server.all(PODS)).hasSize(3).noneMatch(pod -> pod.has("status"));
        server.delete(TEMPLATE);
        settle();
        assertThat(guarded()).isEmpty();
    }

    /// Simulates an upgrade that cordons machines in any order, deletes each one as soon as it has no guard, and
    /// adds new machines at random times. The leader changes at random, too.
    @Test
    void randomReplacementsNeverTakeAwayTheMajority() throws Exception {
        Random random = new Random(77);
        Set<String> cordoned = new TreeSet<>();
        int deleted = 0;
        settle();
        for (int step = 4; step < Effort.of(150, 5_000); step++) {
            String name =
                    node.colleagues.get(random.nextInt(node.colleagues.size())).name();
            switch (random.nextInt(5)) {
                case 0 -> {
                    if (node.colleagues.size() < 6) {
                        join("m" + step, voters().size() < 3);
                    }
                }
                case 1 -> drains.forget();
                case 2 -> {
                    for (String dead : node.silent) {
                        node.remove(dead);
                    }
                    node.silent.clear();
                }
                default -> {
                    if (!node.silent.contains(name) && cordoned.add(name)) {
                        set(name, CORDONED);
                    }
                }
            }
            drains.round();
            for (String drained : List.copyOf(cordoned)) {
                if (!guarded().contains(drained) && random.nextBoolean()) {
                    cordoned.remove(drained);
                    server.delete("/api/v1/nodes/" + drained);
                    node.silent.add(drained);
                    deleted++;
                }
            }
            long answering =
                    voters().stream().filter(one -> !node.silent.contains(one)).count();
            assertThat(answering).as("step %d", step).isGreaterThan(voters().size() / 2);
        }
        assertThat(deleted).isGreaterThan(10);
    }
}
