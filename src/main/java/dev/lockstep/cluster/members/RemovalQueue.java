package dev.lockstep.cluster.members;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.consensus.MemberList;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/// Decides whether the removal of a member has to wait for an earlier removal, which is recorded in the catalog.
/// A removal is in progress until its member has left the member list. A key rotation is in progress until the
/// node votes with its new key.
///
/// If a removal is interrupted, the next removal may proceed after a time limit. Safety does not depend on these
/// limits, because the catalog or the leader rejects any further step of a superseded removal.
final class RemovalQueue {
    /// A member removal that makes no progress for this long is treated as interrupted. No step of a removal
    /// takes this long.
    static final Duration STEP_MAX = Duration.ofSeconds(30);
    /// The time that a node is given to restart with its new key.
    static final Duration RETURN_MAX = Duration.ofSeconds(60);

    private final VoterRemoval current;
    private final MemberList members;
    private final Predicate<NodeId> answers;
    private final Duration unchanged;

    /// @param answers checks whether a member responds
    /// @param unchanged for how long the caller has seen no progress of the removal `current`
    RemovalQueue(VoterRemoval current, MemberList members, Predicate<NodeId> answers, Duration unchanged) {
        this.current = current;
        this.members = members;
        this.answers = answers;
        this.unchanged = unchanged;
    }

    /// @param next the removal that wants to begin
    /// @return a human-readable clause that says why `next` has to wait, or empty if it may begin
    Optional<String> obstacle(VoterRemoval next) {
        if (current.stage() == VoterRemoval.Stage.GIVEN_UP) {
            return Optional.empty();
        }
        if (MemberList.has(members.all(), current.store())) {
            boolean isOwn = current.store().equals(next.store()) && current.by().equals(next.by());
            return Optional.of(current.node() + " is leaving")
                    .filter(_ -> !isOwn && unchanged.compareTo(STEP_MAX) < 0 && answers.test(current.by()));
        }
        return current.successor()
                .filter(successor -> !successor.equals(next.store()) && isReturning(successor))
                .map(_ -> current.node() + " is renewing its key");
    }

    /// Like [#obstacle], for a removal that is part of a key renewal. If only one server would remain, the renewal
    /// waits for an earlier one without a time limit, because that server would have the only copy of new versions.
    Optional<String> obstacleToRenewal(VoterRemoval next) {
        boolean leavesOneServer = members.servers().size() == 2 && MemberList.has(members.servers(), next.store());
        boolean isAnotherAway = !MemberList.has(members.all(), current.store())
                && current.successor()
                        .filter(successor -> !MemberList.has(members.voters(), successor)
                                && !MemberList.has(members.readers(), successor))
                        .isPresent();
        return obstacle(next)
                .or(() -> Optional.of(current.node()
                                + " has not returned from its key renewal, so only one server would remain. Start "
                                + current.node() + ", or add a server")
                        .filter(_ -> leavesOneServer && isAnotherAway));
    }

    private boolean isReturning(StoreId successor) {
        boolean isInTime = unchanged.compareTo(RETURN_MAX) < 0;
        if (MemberList.has(members.readers(), successor)) {
            return isInTime && MemberList.has(members.writers(), successor) && VoterSlots.isAnyFree(members);
        }
        return !MemberList.has(members.voters(), successor)
                && (isInTime || (MemberList.has(members.learners(), successor) && answers.test(current.node())));
    }
}
