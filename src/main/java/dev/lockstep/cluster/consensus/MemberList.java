package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The members that a node knows.
///
/// @param logIndex of the entry that made them the members; negative before any is known
/// @param learners receive the log and do not vote
/// @param witness the voter without a folder
/// @param readers the learners that are not promoted; one of `lockstep up` may later take a free seat as a voter
/// @param writers those of the readers whose changes are replicated; none that an older build has admitted
public record MemberList(
        long logIndex,
        List<Member> voters,
        List<Member> learners,
        Optional<Member> witness,
        List<Member> readers,
        List<Member> writers) {
    public MemberList(long logIndex, List<Member> voters, List<Member> learners) {
        this(logIndex, voters, learners, Optional.empty(), List.of(), List.of());
    }

    public MemberList {
        voters = List.copyOf(voters);
        learners = List.copyOf(learners);
        readers = List.copyOf(readers);
        writers = List.copyOf(writers);
    }

    /// The voters that have the folder.
    public List<Member> servers() {
        return voters.stream()
                .filter(voter -> !witness.equals(Optional.of(voter)))
                .toList();
    }

    public List<Member> all() {
        return Stream.concat(voters.stream(), learners.stream()).toList();
    }

    public static boolean has(List<Member> members, StoreId store) {
        return members.stream().anyMatch(member -> member.store().equals(store));
    }
}
