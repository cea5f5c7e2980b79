package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Decides whether this node has recovered far enough that a rolling update may stop the next node. Three
/// conditions must be met. This node must be ready. This node must be a voter, unless the cluster already has
/// three voters. The folder must contain the files that were committed before this node became ready.
///
/// Later commits are not required, because a busy folder would otherwise block the update indefinitely. Used by a
/// single thread.
final class RolloutGate {
    /// The number of voters that `lockstep up` maintains.
    private static final int VOTERS = 3;

    private static final long UNKNOWN = -1;

    private final PodNode node;
    private final String name;
    private long awaitedIndex = UNKNOWN;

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
        if (!hasRole(node.colleagues())) {
            return Optional.of("the node is not a voter yet");
        }
        if (awaitedIndex == UNKNOWN) {
            awaitedIndex = condition.commitIndex();
        }
        return node.hasPlaced(awaitedIndex) ? Optional.empty() : Optional.of("the node is fetching files");
    }

    private boolean hasRole(List<PodNode.Colleague> members) {
        boolean isVoterNeeded =
                members.stream().filter(PodNode.Colleague::votes).count() < VOTERS;
        return members.stream()
                .anyMatch(one -> one.name().equals(name) && (one.votes() || (one.isReader() && !isVoterNeeded)));
    }
}
