package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.consensus.MemberList;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RemovalQueueTest {
    private static final Member A = member("a", "a");
    private static final Member RENEWED_A = member("a", "d");
    private static final Member B = member("b", "b");
    private static final Member C = member("c", "c");
    private static final MemberList THREE = new MemberList(1, List.of(A, B, C), List.of());
    private static final MemberList WITHOUT_A = new MemberList(2, List.of(B, C), List.of());
    private static final VoterRemoval RENEWAL =
            new VoterRemoval(VoterRemoval.Stage.DECIDED, A.node(), A.store(), A.node(), Optional.of(RENEWED_A.store()));

    private static Member member(String name, String store) {
        return new Member(new NodeId(name), new StoreId(store.repeat(16)), new Address("127.0.0.1", name.charAt(0)));
    }

    private static VoterRemoval leaving(Member member) {
        return new VoterRemoval(
                VoterRemoval.Stage.PREPARING, member.node(), member.store(), member.node(), Optional.empty());
    }

    private static Optional<String> obstacleOfB(
            VoterRemoval current, MemberList members, boolean answers, Duration unchanged) {
        return new RemovalQueue(current, members, _ -> answers, unchanged).obstacle(leaving(B));
    }

    @Test
    void votingMembersAreRemovedOneAtATime() {
        assertThat(obstacleOfB(leaving(A), THREE, true, Duration.ZERO)).contains("a is leaving");
        assertThat(obstacleOfB(leaving(A), WITHOUT_A, true, Duration.ZERO)).isEmpty();
        assertThat(obstacleOfB(leaving(A).at(VoterRemoval.Stage.GIVEN_UP), THREE, true, Duration.ZERO))
                .isEmpty();
    }

    @Test
    void interruptedMemberRemovalDoesNotBlockTheNextRemovalForever() {
        assertThat(obstacleOfB(leaving(A), THREE, false, Duration.ZERO)).isEmpty();
        assertThat(obstacleOfB(leaving(A), THREE, true, RemovalQueue.STEP_MAX)).isEmpty();
        assertThat(obstacleOfB(leaving(B), THREE, true, Duration.ZERO)).isEmpty();
    }

    @Test
    void voterRemovalWaitsForAKeyRenewalToFinish() {
        MemberList catchingUp = new MemberList(3, List.of(B, C), List.of(RENEWED_A));
        MemberList voting = new MemberList(4, List.of(RENEWED_A, B, C), List.of());
        assertThat(obstacleOfB(RENEWAL, WITHOUT_A, false, Duration.ZERO)).contains("a is renewing its key");
        assertThat(obstacleOfB(RENEWAL, catchingUp, true, RemovalQueue.RETURN_MAX))
                .isPresent();
        assertThat(obstacleOfB(RENEWAL, voting, true, Duration.ZERO)).isEmpty();
    }

    private static Optional<String> obstacleToLateRenewalOfB(VoterRemoval current, Member... servers) {
        MemberList members = new MemberList(5, List.of(servers), List.of());
        return new RemovalQueue(current, members, _ -> false, Duration.ofDays(1)).obstacleToRenewal(leaving(B));
    }

    @Test
    void secondKeyRenewalWaitsWithoutATimeLimitIfOnlyOneServerWouldRemain() {
        assertThat(obstacleToLateRenewalOfB(RENEWAL, B, C)).get().asString().contains("Start a, or add a server");
        assertThat(obstacleToLateRenewalOfB(RENEWAL, B, C, member("e", "e"))).isEmpty();
    }

    @Test
    void clusterOfTwoServersCanRenewItsKeys() {
        assertThat(obstacleToLateRenewalOfB(RENEWAL, RENEWED_A, B)).isEmpty();
        assertThat(obstacleToLateRenewalOfB(leaving(A).at(VoterRemoval.Stage.DECIDED), B, C))
                .isEmpty();
    }

    @Test
    void voterRemovalStopsWaitingForAKeyRenewalAfterATimeout() {
        assertThat(obstacleOfB(RENEWAL, WITHOUT_A, false, RemovalQueue.RETURN_MAX))
                .isEmpty();
    }
}
