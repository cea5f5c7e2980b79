package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The members of the cluster, as one node knows them.
///
/// @param logIndex the index of the log entry that established this list, or a negative number if no list is
///     known yet
/// @param learners the members that receive the log but do not vote
/// @param witness the voter that has no copy of the folder
/// @param readers the learners that are not promoted when they have caught up. A reader that joined with
///     `lockstep up` may be promoted later, if the cluster has fewer than three voters
/// @param writers the readers whose changes are replicated. Readers that an older version admitted are not
///     included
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

    /// Returns the voters that have a copy of the folder.
    public List<Member> servers() {
        return voters.stream()
                .filter(voter -> !witness.equals(Optional.of(voter)))
                .toList();
    }

    public List<Member> all() {
        return learners.isEmpty()
                ? voters
                : Stream.concat(voters.stream(), learners.stream()).toList();
    }

    public static boolean has(List<Member> members, StoreId store) {
        for (Member member : members) {
            if (member.store().equals(store)) {
                return true;
            }
        }
        return false;
    }
}
