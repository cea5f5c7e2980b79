package dev.lockstep.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class LeaderChoiceTest {
    private static final NodeId BRANCH = new NodeId("branch");
    private static final NodeId OFFICE1 = new NodeId("office1");
    private static final NodeId OFFICE2 = new NodeId("office2");

    private final LeaderChoice choice = new LeaderChoice();
    private final NavigableMap<NodeId, Duration> reaches =
            new TreeMap<>(Map.of(BRANCH, Duration.ofMillis(30), OFFICE1, Duration.ofMillis(2), OFFICE2, Duration.ZERO));

    private Optional<NodeId> afterEnoughRounds(NodeId leader, Optional<NodeId> wanted) {
        for (int round = 1; round < LeaderChoice.ROUNDS; round++) {
            assertThat(choice.next(leader, reaches, wanted)).isEmpty();
        }
        return choice.next(leader, reaches, wanted);
    }

    @Test
    void leaderCandidateIsRatedByItsLatencyToAMajority() {
        List<Duration> others = List.of(Duration.ofMillis(90), Duration.ofMillis(1), Duration.ofMillis(30));

        assertThat(LeaderChoice.reach(5, others)).contains(Duration.ofMillis(30));
        assertThat(LeaderChoice.reach(3, others.subList(0, 2))).contains(Duration.ofMillis(1));
        assertThat(LeaderChoice.reach(3, List.of())).isEmpty();
    }

    @Test
    void leadershipMovesToALowLatencyServer() {
        assertThat(afterEnoughRounds(BRANCH, Optional.empty())).contains(OFFICE1);
        assertThat(afterEnoughRounds(OFFICE1, Optional.empty())).isEmpty();
    }

    @Test
    void manuallyChosenLeaderKeepsOrRegainsTheLeadership() {
        assertThat(afterEnoughRounds(BRANCH, Optional.of(BRANCH))).isEmpty();
        assertThat(afterEnoughRounds(OFFICE1, Optional.of(BRANCH))).contains(BRANCH);
    }

    @Test
    void leaderDoesNotChangeWhileThePreferredLeaderIsOffline() {
        reaches.remove(BRANCH);

        assertThat(afterEnoughRounds(OFFICE1, Optional.of(BRANCH))).isEmpty();
    }
}
