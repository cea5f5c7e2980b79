package dev.lockstep.cluster.members;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.consensus.MemberList;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/// Decides whether a removal has to wait for the one that the catalog holds. A removal is under way until its member is
/// gone, and a renewal of a key until the new key has its vote.
///
/// The time limits let the next removal go on after one that was interrupted. No safety depends on them: a removal that
/// was overtaken fails its next step in the catalog, or at the leader.
///
/// @param answers asks a member whether it is there
/// @param unchanged for how long the caller has seen this record
record RemovalQueue(VoterRemoval current, MemberList members, Predicate<NodeId> answers, Duration unchanged) {
    /// Longer than any step of a removal takes.
    static final Duration STEP_MAX = Duration.ofSeconds(30);
    /// For a node to start again with its new key.
    static final Duration RETURN_MAX = Duration.ofSeconds(60);

    /// @param next the removal that wants to begin
    /// @return the reason why it has to wait, as a clause for people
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

    private boolean isReturning(StoreId successor) {
        boolean isInTime = unchanged.compareTo(RETURN_MAX) < 0;
        if (MemberList.has(members.readers(), successor)) {
            return isInTime && MemberList.has(members.writers(), successor) && Seats.isAnyFree(members);
        }
        return !MemberList.has(members.voters(), successor)
                && (isInTime || (MemberList.has(members.learners(), successor) && answers.test(current.node())));
    }
}
