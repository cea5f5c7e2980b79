package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Decides whether this node has recovered far enough that a rolling update may stop the next node. Four
/// conditions must be met. This node must be ready. This node must be a voter, unless the cluster already has
/// three voters. The folder must contain the files that were committed before this node became ready. And every
/// file version must have been on a majority of the voters at some time since this node got its role.
///
/// Later commits are not required, because a busy folder would otherwise block the update indefinitely. Nor does
/// the failure of another machine make this pod unready: a DaemonSet replaces all its outdated unready pods at
/// once. Used by a single thread.
final class RolloutGate {
    /// The number of voters that `lockstep up` maintains.
    static final int VOTERS = 3;

    private static final long UNKNOWN = -1;

    private final PodNode node;
    private final String name;
    private long awaitedIndex = UNKNOWN;
    private boolean wasRedundant;
    private boolean wasVoter;

    RolloutGate(PodNode node, String name) {
        this.node = node;
        this.name = name;
    }

    /// @return one line that tells the user why the rolling update has to wait; empty if the update may continue
    Optional<String> obstacle() throws InterruptedException {
        try {
            return ask();
        } catch (IOException silent) {
            awaitedIndex = UNKNOWN;
            return Optional.of(String.valueOf(silent.getMessage()));
        }
    }

    private Optional<String> ask() throws IOException, InterruptedException {
        PodNode.Condition condition = node.condition();
        if (!condition.isReady() || !condition.hasJoined()) {
            awaitedIndex = UNKNOWN;
            return Optional.of("the node cannot reach a majority, or is catching up");
        }
        List<PodNode.Colleague> members = node.colleagues();
        if (!hasRole(members)) {
            return Optional.of("the node is not a voter yet");
        }
        boolean isVoter = members.stream().anyMatch(one -> one.name().equals(name) && one.votes());
        if (awaitedIndex == UNKNOWN || (isVoter && !wasVoter)) {
            awaitedIndex = condition.commitIndex();
            wasRedundant = false;
        }
        wasVoter = isVoter;
        if (!node.hasPlaced(awaitedIndex)) {
            return Optional.of("the node is fetching files");
        }
        wasRedundant = wasRedundant || node.isRedundant();
        return Optional.of("some file versions may be on only one machine, and are being counted and copied")
                .filter(_ -> !wasRedundant);
    }

    private boolean hasRole(List<PodNode.Colleague> members) {
        boolean isVoterNeeded =
                members.stream().filter(PodNode.Colleague::votes).count() < VOTERS;
        return members.stream()
                .anyMatch(one -> one.name().equals(name) && (one.votes() || (one.isReader() && !isVoterNeeded)));
    }
}
