package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.NodeId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of the log, as this node sees it.
///
/// @param role the Raft role of this node
/// @param leader the current leader, or null if no leader is known
/// @param commitIndex the highest commit index that this node knows
/// @param appliedIndex the last log index that was passed to the catalog. While the log is replayed after a
///     restart, the catalog may already contain later entries
/// @param snapshotIndex the log index of the newest snapshot, or -1 if there is no snapshot
/// @param hasQuorum whether this node can reach a majority (on the leader), or has a leader (on a follower)
/// @param peers the other members. Only the leader knows their progress, so the numbers are -1 on other nodes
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

    /// @param matchIndex the last log index that the peer has acknowledged, or -1 if unknown
    /// @param silentMillis the time since the leader last received a message from the peer, or -1 if unknown
    public record Peer(NodeId node, long matchIndex, long silentMillis) {}
}
