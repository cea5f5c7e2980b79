package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.members.Departure.Holdings;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DepartureTest {
    private static final Member A = member("a");
    private static final Member B = member("b");
    private static final Member C = member("c");
    private static final MemberList THREE = new MemberList(1, List.of(A, B, C), List.of());
    private static final Holdings ALL_HELD = new Holdings(10, 0, 0, List.of());

    private static Member member(String name) {
        return new Member(new NodeId(name), new StoreId(name.repeat(16)), new Address("127.0.0.1", name.charAt(0)));
    }

    private static Departure ofC(Holdings onB, Member... answering) {
        return new Departure(
                THREE,
                C,
                10,
                Stream.of(answering).map(Member::node).collect(Collectors.toSet()),
                Map.of(A.node(), ALL_HELD, B.node(), onB));
    }

    @Test
    void memberMayLeaveIfOtherServersHaveAllFiles() {
        for (Departure departure : List.of(ofC(ALL_HELD, A, B, C), ofC(ALL_HELD, A, B))) {
            assertThat(departure.isPreparing()).isFalse();
            assertThat(departure.losses()).isEmpty();
        }
    }

    @Test
    void memberRemovalRequiresAQuorumOfTheRemainingVoters() {
        Departure departure = ofC(Holdings.UNKNOWN, A, C);
        assertThat(departure.isPreparing()).isFalse();
        assertThat(departure.losses()).containsExactly("no change can be committed until b answers again");
    }

    @Test
    void memberRemovalReportsFilesThatNoOtherServerStores() {
        Departure departure = ofC(new Holdings(10, 3, 3, List.of("film", "an old version of a")), A, B, C);
        assertThat(departure.isPreparing()).isTrue();
        assertThat(departure.losses())
                .containsExactly("no other reachable server has a copy of film, an old version of a and 1 more");
    }

    @Test
    void memberRemovalWaitsForUnderReplicatedFiles() {
        Departure departure = ofC(new Holdings(10, 3, 0, List.of()), A, B, C);
        assertThat(departure.isPreparing()).isTrue();
        assertThat(departure.losses()).isEmpty();
    }

    @Test
    void memberRemovalWaitsWhileReplicaCountsAreOutdated() {
        Departure departure = ofC(new Holdings(9, 0, 0, List.of()), A, B, C);
        assertThat(departure.isPreparing()).isTrue();
        assertThat(departure.losses()).containsExactly("b cannot report yet which files are stored only on c");
    }
}
