package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.cluster.link.NetworkLinks;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/// Holds the most recent [EntrySender] for each follower. This node creates the senders while it is the leader.
/// The senders are kept after the node has lost the leadership. Thread-safe.
final class EntrySenders {
    private final Collection<EntrySender> senders = new ConcurrentLinkedQueue<>();

    private final NetworkLinks links;

    EntrySenders(NetworkLinks links) {
        this.links = links;
    }

    NetworkLink linkTo(RaftPeerId follower) {
        return links.to(RaftMembers.node(follower));
    }

    /// @param sender a sender that has not been started yet
    void add(EntrySender sender) {
        senders.removeIf(before -> before.getFollowerId().equals(sender.getFollowerId()));
        senders.add(sender);
        keepIfMember(sender);
    }

    Stream<EntrySender> stream() {
        return senders.stream();
    }

    /// Returns the first log index that must be kept for the followers that are catching up after a snapshot, or
    /// [Long#MAX_VALUE] if there is no such follower.
    long neededIndex() {
        return senders.stream().mapToLong(EntrySender::neededIndex).min().orElse(Long.MAX_VALUE);
    }

    /// @return empty if this node is not the leader, or does not send entries to that member
    Optional<EntrySender> running(RaftPeerId follower) {
        return senders.stream()
                .filter(sender -> sender.isRunning() && sender.getFollowerId().equals(follower))
                .findFirst();
    }

    /// Called on the leader before each membership change.
    void keepMembers(RaftServer.Division division) {
        // Ratis holds the same lock when it decides which new nodes have caught up.
        synchronized (division) {
            senders.forEach(EntrySenders::keepIfMember);
        }
    }

    /// Marks a member as caught up, which it was when it joined. When a membership change fails, Ratis stops all
    /// senders without this mark, and it marks neither new learners nor the followers of restarted senders.
    private static void keepIfMember(EntrySender sender) {
        if (RaftMembers.isIn(sender.getFollowerId(), sender.getServer().getRaftConf())) {
            RatisInternals.markCaughtUp(sender.getFollower());
        }
    }
}
