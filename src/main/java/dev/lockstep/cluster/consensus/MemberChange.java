package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.util.List;
import java.util.Optional;

/// A request to add or remove a member, or to change its role.
///
/// @param standing the member's role after the change
/// @param staying for a removal or a demotion, the voters that are expected to remain. The change is refused if
///     any of them has left in the meantime
public record MemberChange(Member member, Standing standing, List<StoreId> staying) {
    public MemberChange {
        staying = List.copyOf(staying);
    }

    public MemberChange(Member member, Standing standing) {
        this(member, standing, List.of());
    }

    /// Returns whether this change turns a voter into a reader. A joining node also asks to become a reader, but
    /// names no remaining voters. A late copy of such a request must not demote a node that has been promoted.
    public boolean isDemotion() {
        return standing == Standing.WRITING_READER && !staying.isEmpty();
    }

    /// Returns the reason why the leader must refuse this change, or empty if the change is allowed. Two servers
    /// that leave simultaneously may each expect the other server to remain. Only the leader can detect this,
    /// because it applies membership changes one at a time.
    ///
    /// @param servers the voters that have a copy of the folder
    public Optional<String> obstacle(List<Member> voters, List<Member> servers) {
        if (standing == Standing.GONE && servers.size() == 1 && MemberList.has(servers, member.store())) {
            return Optional.of(member.node() + " is the only member with the folder: add another server first");
        }
        if (isDemotion() && !MemberList.has(voters, member.store())) {
            return Optional.of(member.node() + " is not a voter");
        }
        boolean isOutdated = MemberList.has(voters, member.store())
                && !staying.stream().allMatch(store -> MemberList.has(voters, store));
        return Optional.of("another server has left the cluster in the meantime: repeat the command")
                .filter(_ -> isOutdated);
    }

    public enum Standing {
        /// The member receives the log and does not vote. A member that is already a voter keeps its vote.
        LEARNER,
        /// The member is a learner that is not promoted to a voter when it has caught up.
        READER,
        /// The member is a reader whose changes are replicated.
        WRITING_READER,
        VOTER,
        /// The member votes but has no copy of the folder. If a witness is elected as the leader, it hands over
        /// the leadership as soon as a server has all log entries.
        WITNESS,
        /// The member is removed from the cluster.
        GONE;

        public boolean isReader() {
            return this == READER || this == WRITING_READER;
        }
    }
}
