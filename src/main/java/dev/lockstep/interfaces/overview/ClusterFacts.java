package dev.lockstep.interfaces.overview;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// The state of the cluster as one member sees it.
///
/// @param node         the member
/// @param nowMillis    since 1970
/// @param folder       its path on that member
/// @param fileBytes    total size of all files
/// @param conflicts    number of conflict copies
/// @param burstChanges number of changes since all nodes were last idle
/// @param misfits      members whose version of Lockstep is incompatible with this one's, a sentence for each
/// @param members      voters first
/// @param witness      the voter without a folder
/// @param readers      the members that never vote
/// @param erasing      the members that have not finished an erasure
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

    /// See [MemberFacts#withoutReasons].
    ClusterFacts withoutReasons() {
        return with(members.stream().map(MemberFacts::withoutReasons).toList());
    }

    /// Without the readers that do not answer: they may be off for weeks.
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

    /// How many more members may fail before changes have to wait.
    int spare() {
        return Math.max(0, answeringVoters() - majority());
    }

    /// The number of contents, current and old, that fewer than a majority of the servers hold.
    long tooFewHolders() {
        return those(member -> member.votes() && member.isAnswering()).stream()
                .mapToLong(member -> member.report().getFewHolders())
                .sum();
    }

    /// Whether every server has counted, and found no content with too few holders.
    boolean areAllHeld() {
        return tooFewHolders() == 0
                && those(member -> member.votes()
                                && member.isAnswering()
                                && member.report().getIsCountingHolders())
                        .isEmpty();
    }

    /// Whether this member is in contact with a leader that has a majority.
    boolean hasQuorum() {
        return members.stream()
                .anyMatch(
                        member -> member.node().equals(node) && member.report().getHasQuorum());
    }

    /// The highest commit index that any member reports.
    long committed() {
        return members.stream()
                .mapToLong(member -> member.report().getCommittedIndex())
                .max()
                .orElse(0);
    }

    /// Whether changes have waited on a member for a minute while no byte has moved. A file that waits for its writer
    /// does not count, nor do calls that are lost because a member is away.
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

    /// Members that count as answering but missed the last call.
    List<MemberFacts> late() {
        // A view that has waited for one member is late itself.
        long askedMillis = those(member -> member.node().equals(node)).stream()
                .mapToLong(MemberFacts::heardMillis)
                .findFirst()
                .orElse(nowMillis);
        return those(member ->
                member.isAnswering() && (member.motion().isSlow() || askedMillis - member.heardMillis() > LATE_MILLIS));
    }

    /// Whether every member has just reported that its folder has every commit and no other changes.
    boolean isSameEverywhere() {
        return late().isEmpty() && members.stream().allMatch(member -> member.isInStep(committed()));
    }

    /// Number of changes that the busiest node still has to process.
    long left() {
        return members.stream().mapToLong(MemberFacts::left).max().orElse(0);
    }
}
