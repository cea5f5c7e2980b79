package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.transport.RatisInternals;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;

/// Stops the election timer thread of a learner. On a follower this thread starts elections, but on a learner it
/// only wakes up and sleeps again.
///
/// When a learner becomes a voter, Ratis 3.3.0 holds the server's lock (the lock of the `Division`) and waits for
/// the timer thread to exit. If the timer thread has just woken up and is waiting for the same lock, a deadlock
/// occurs, and the node receives no more entries. The thread of a learner is therefore stopped before any entry
/// is appended. Ratis starts a new thread when the node becomes a voter.
final class LearnersTimer {
    private LearnersTimer() {}

    /// Makes this node a learner if it has been demoted from a voter to a reader. Ratis only ever changes the
    /// role in the other direction.
    static void followDemotion(RaftServer.Division division) {
        if (division.getInfo().isFollower()
                && division.getRaftConf().getPeer(division.getId(), RaftPeerRole.LISTENER) != null) {
            becomeLearnerUnlessVoter(division);
        }
    }

    /// Makes this node a learner, unless the member list names this node as a voter. Ratis starts an unlisted
    /// node as a follower, for example after the node has rotated its key and kept its log. Without this method,
    /// Ratis would keep that role even after the node is added as a learner. The node would start an election as
    /// soon as the leader stops responding, and then close its log because it is not a voter.
    static void becomeLearnerUnlessVoter(RaftServer.Division division) {
        synchronized (division) {
            if (division.getInfo().isFollower() && division.getRaftConf().getPeer(division.getId()) == null) {
                RatisInternals.call(
                        division,
                        "setRole",
                        List.of(RaftPeerRole.class, Object.class),
                        RaftPeerRole.LISTENER,
                        "no voter");
            }
        }
    }

    /// Stops the election timer thread if this node is a learner. The caller must not hold the lock of
    /// `division`.
    static void end(RaftServer.Division division) {
        if (division.getInfo().getCurrentRole() == RaftPeerRole.LISTENER) {
            stop(division).join();
        }
    }

    private static CompletableFuture<?> stop(RaftServer.Division division) {
        synchronized (division) {
            if (division.getInfo().getCurrentRole() != RaftPeerRole.LISTENER) {
                return CompletableFuture.completedFuture(null);
            }
            Object role = RatisInternals.call(division, "getRole");
            return (CompletableFuture<?>) RatisInternals.call(role, "shutdownFollowerState");
        }
    }
}
