package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Decides whether a rollout may stop the next node: this one is ready, votes unless three others do, and has placed
/// the files that were committed when it became ready. Later commits do not count, or a busy folder would never be
/// ready. One thread.
final class RolloutGate {
    /// As many as `lockstep up` keeps.
    private static final int VOTERS = 3;

    private static final long UNKNOWN = -1;

    private final PodNode node;
    private final String name;
    private long awaitedIndex = UNKNOWN;

    RolloutGate(PodNode node, String name) {
        this.node = node;
        this.name = name;
    }

    /// @return a line for people; empty if the rollout may continue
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
            return Optional.of("the node sees no majority, or is catching up");
        }
        if (!hasRole(node.colleagues())) {
            return Optional.of("the node does not vote yet");
        }
        if (awaitedIndex == UNKNOWN) {
            awaitedIndex = condition.commitIndex();
        }
        return node.hasPlaced(awaitedIndex) ? Optional.empty() : Optional.of("the node is fetching files");
    }

    private boolean hasRole(List<PodNode.Colleague> members) {
        boolean isSeatFree = members.stream().filter(PodNode.Colleague::votes).count() < VOTERS;
        return members.stream()
                .anyMatch(one -> one.name().equals(name) && (one.votes() || (one.isReader() && !isSeatFree)));
    }
}
