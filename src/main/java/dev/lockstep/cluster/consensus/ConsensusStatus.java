package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of the log, as this node sees it.
///
/// @param role          of this node
/// @param leader        null if none is known
/// @param commitIndex   the highest that this node knows
/// @param appliedIndex  the last log index that was handed to the catalog; during a replay, the catalog is ahead
/// @param snapshotIndex of the newest snapshot, -1 without one
/// @param hasQuorum     whether the leader reaches a majority, or a follower has a leader
/// @param peers         the other members; figures that only a leader has are -1 on other nodes
public record ConsensusStatus(
        RaftRole role,
        @Nullable NodeId leader,
        long term,
        long commitIndex,
        long appliedIndex,
        long snapshotIndex,
        boolean hasQuorum,
        List<Peer> peers) {
    public ConsensusStatus {
        peers = List.copyOf(peers);
    }

    public enum RaftRole {
        LEADER,
        FOLLOWER,
        CANDIDATE,
        LEARNER
    }

    /// @param matchIndex   the last log index that the peer has confirmed, -1 if unknown
    /// @param silentMillis since the leader last received a message from the peer, -1 if unknown
    public record Peer(NodeId node, long matchIndex, long silentMillis) {}
}
