package dev.lockstep.interfaces.overview;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// The state of the cluster as one member sees it.
///
/// @param node the name of the member that collected these facts
/// @param nowMillis the current time in milliseconds since 1970
/// @param folder the path of the folder on that member
/// @param fileBytes the total size of all files
/// @param conflicts the number of conflict copies
/// @param burstChanges the number of changes since all nodes were last idle
/// @param misfits one sentence for each member whose Lockstep version is incompatible with this node's version
/// @param members all members, with the voters first
/// @param witness the name of the voter that has no folder, if the cluster has such a voter
/// @param readers the names of the members that never vote
/// @param erasing the names of the members that have not finished an erasure
record ClusterFacts(
        String node,
        long nowMillis,
        String folder,
        long entries,
        long fileBytes,
        long conflicts,
        long burstChanges,
        List<String> misfits,
        List<MemberFacts> members,
        Optional<String> witness,
        Set<String> readers,
        List<String> erasing) {
    private static final long LATE_MILLIS = 1_000;

    ClusterFacts {
        members = List.copyOf(members);
    }

    List<MemberFacts> those(Predicate<MemberFacts> which) {
        return members.stream().filter(which).toList();
    }

    boolean isWitness(MemberFacts member) {
        return witness.equals(Optional.of(member.node()));
    }

    boolean isReader(MemberFacts member) {
        return readers.contains(member.node());
    }

    /// Returns a copy without the texts that could reveal file names. See [MemberFacts#withoutReasons].
    ClusterFacts withoutReasons() {
        return with(members.stream().map(MemberFacts::withoutReasons).toList());
    }

    /// Returns a copy that omits the readers (non-voting members) that do not respond. It is normal for a reader
    /// to be offline for weeks.
    ClusterFacts present() {
        return with(those(member -> member.isAnswering() || !isReader(member)));
    }

    private ClusterFacts with(List<MemberFacts> some) {
        return new ClusterFacts(
                node,
                nowMillis,
                folder,
                entries,
                fileBytes,
                conflicts,
                burstChanges,
                misfits,
                some,
                witness,
                readers,
                erasing);
    }

    /// Returns the Kubernetes namespace of this node's pod, or empty if the node does not run in a pod.
    Optional<String> podNamespace() {
        return those(member -> member.node().equals(node)).stream()
                .map(member -> member.report().getPod())
                .filter(pod -> pod.contains("/"))
                .map(pod -> pod.substring(0, pod.indexOf('/')))
                .findFirst();
    }

    int voters() {
        return those(MemberFacts::votes).size();
    }

    int answeringVoters() {
        return those(member -> member.votes() && member.isAnswering()).size();
    }

    int majority() {
        return voters() / 2 + 1;
    }

    boolean hasMajority() {
        return answeringVoters() >= majority();
    }

    /// Returns how many more voters can fail before the cluster loses its quorum.
    int spare() {
        return Math.max(0, answeringVoters() - majority());
    }

    /// Returns the number of file versions, current and old, that are stored on fewer than a majority of the
    /// servers.
    long tooFewHolders() {
        return those(member -> member.votes() && member.isAnswering()).stream()
                .mapToLong(member -> member.report().getFewHolders())
                .sum();
    }

    /// Returns whether every file version is known to be stored on a majority of the servers. The result is false
    /// while any online voter is still counting how many servers store each version.
    boolean areAllHeld() {
        return tooFewHolders() == 0
                && those(member -> member.votes()
                                && member.isAnswering()
                                && member.report().getIsCountingHolders())
                        .isEmpty();
    }

    /// Returns whether this member is in contact with a leader that has a majority.
    boolean hasQuorum() {
        return members.stream()
                .anyMatch(
                        member -> member.node().equals(node) && member.report().getHasQuorum());
    }

    /// Returns the highest commit index that any member reports.
    long committed() {
        return members.stream()
                .mapToLong(member -> member.report().getCommittedIndex())
                .max()
                .orElse(0);
    }

    /// Returns whether replication is stalled on a member, which means that changes have been pending for a
    /// minute without any data transfer. The member does not count as stalled if it is waiting for an application
    /// to finish writing a file, or if its requests time out because another member is offline.
    boolean isStalled(MemberFacts member) {
        boolean isSending = members.stream()
                .flatMap(other -> other.report().getIncomingList().stream())
                .anyMatch(incoming -> incoming.getSource().equals(member.node()));
        boolean losesCalls = member.report().getIsCallingInVain()
                && !isSending
                && members.stream().allMatch(other -> other.isAnswering() || isReader(other));
        return member.isStill()
                && members.stream()
                        .anyMatch(other -> other.isAnswering() && other.report().getHasQuorum())
                && (member.report().getAppliedIndex() < committed() || losesCalls);
    }

    /// Returns the slow members. These members are considered online, but did not answer the latest status
    /// request in time.
    List<MemberFacts> late() {
        // Compare the time of each member's report with the time of this node's own report. Comparing with
        // the current time would make all reports look late after this node has waited for one slow member.
        long askedMillis = those(member -> member.node().equals(node)).stream()
                .mapToLong(MemberFacts::heardMillis)
                .findFirst()
                .orElse(nowMillis);
        return those(member ->
                member.isAnswering() && (member.motion().isSlow() || askedMillis - member.heardMillis() > LATE_MILLIS));
    }

    /// Returns whether every member has just reported that its folder has all commits and no local changes.
    boolean isSameEverywhere() {
        return late().isEmpty() && members.stream().allMatch(member -> member.isInStep(committed()));
    }

    /// Returns the number of changes that the busiest node still has to process.
    long left() {
        return members.stream().mapToLong(MemberFacts::left).max().orElse(0);
    }
}
