package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.util.List;
import java.util.Optional;

/// Adds or removes a member, or gives it another role.
///
/// @param standing the member's role after the change
/// @param staying the voters that a removal counts on
public record MemberChange(Member member, Standing standing, List<StoreId> staying) {
    public MemberChange {
        staying = List.copyOf(staying);
    }

    public MemberChange(Member member, Standing standing) {
        this(member, standing, List.of());
    }

    /// Why the leader refuses the change. It checks that where changes come one at a time: two servers that leave at
    /// once may each have counted on the other one.
    ///
    /// @param servers those of the voters that have the folder
    public Optional<String> obstacle(List<Member> voters, List<Member> servers) {
        if (standing == Standing.GONE && servers.size() == 1 && MemberList.has(servers, member.store())) {
            return Optional.of(member.node() + " is the only member with the folder: let another server in first");
        }
        boolean isOutdated = MemberList.has(voters, member.store())
                && !staying.stream().allMatch(store -> MemberList.has(voters, store));
        return Optional.of("another server has left meanwhile: repeat the command")
                .filter(_ -> isOutdated);
    }

    public enum Standing {
        /// Receives the log and does not vote. A member that votes already keeps its vote.
        LEARNER,
        /// A learner that does not become a voter by catching up.
        READER,
        /// A reader whose changes are replicated. Older builds take it for a [#READER].
        WRITING_READER,
        VOTER,
        /// Votes and has no folder. Leads only until a server has all its entries.
        WITNESS,
        /// Removed from the cluster.
        GONE;

        public boolean isReader() {
            return this == READER || this == WRITING_READER;
        }
    }
}
