package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.storage.ReplayedSegments;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.PeerLine;
import dev.lockstep.cluster.link.PeerLines;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/// The senders of this node as the leader, the last one for each follower. They stay after the node has stopped
/// leading. Thread-safe.
final class EntrySenders {
    private final Collection<EntrySender> senders = new ConcurrentLinkedQueue<>();

    private final PeerLines lines;

    EntrySenders(PeerLines lines) {
        this.lines = lines;
    }

    PeerLine lineTo(RaftPeerId follower) {
        return lines.to(RaftMembers.node(follower));
    }

    /// @param sender not started yet
    void add(EntrySender sender) {
        senders.removeIf(before -> before.getFollowerId().equals(sender.getFollowerId()));
        senders.add(sender);
    }

    Stream<EntrySender> stream() {
        return senders.stream();
    }

    /// The first entry that a follower needs to catch up after a snapshot; [Long#MAX_VALUE] if none does.
    long neededIndex() {
        return senders.stream().mapToLong(EntrySender::neededIndex).min().orElse(Long.MAX_VALUE);
    }

    /// @return empty if this node does not lead, or does not send to that member
    Optional<EntrySender> running(RaftPeerId follower) {
        return senders.stream()
                .filter(sender -> sender.isRunning() && sender.getFollowerId().equals(follower))
                .findFirst();
    }

    /// Called on the leader before each change of members. If a change fails because a newcomer is slow, Ratis
    /// stops the senders of all followers that have not caught up yet. Ratis 3.3.0 never counts a learner as caught
    /// up, so one slow newcomer would silence all learners until the next leader. Every member has caught up: it
    /// became one only then.
    ///
    /// Ratis has no public method for this, so reflection finds the internal one, as in [ReplayedSegments].
    void keepMembers(RaftServer.Division division) {
        // Under this lock Ratis decides which newcomers have caught up.
        synchronized (division) {
            for (EntrySender sender : senders) {
                if (RaftMembers.isIn(sender.getFollowerId(), division.getRaftConf())) {
                    Object follower = sender.getFollower();
                    try {
                        ReplayedSegments.method(follower.getClass(), "catchUp").invoke(follower);
                    } catch (ReflectiveOperationException another) {
                        throw new IllegalStateException("another version of Ratis than this was written for", another);
                    }
                }
            }
        }
    }
}
