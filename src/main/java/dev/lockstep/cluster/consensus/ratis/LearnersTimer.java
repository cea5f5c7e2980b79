package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.storage.ReplayedSegments;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;

/// The thread that starts elections on a follower. A learner has one too, which only wakes up and sleeps again.
///
/// When a learner becomes a voter, Ratis 3.3.0 waits for the end of this thread while it holds the lock of the
/// division. If the thread has just woken up and waits for the same lock, both wait forever, and the node receives
/// no more entries. So the thread of a learner is ended before any entry is appended; a voter gets a new one.
///
/// Ratis has no public method for this, so reflection finds the internal one, as in [ReplayedSegments].
final class LearnersTimer {
    private LearnersTimer() {}

    /// Makes a node a learner if its own member list does not have it as a voter. Ratis starts an unlisted node as a
    /// follower, for example after it has renewed its key and kept its log. It would stay one when it is added as a
    /// learner, start an election as soon as the leader is silent, and then close its log because it is no voter.
    static void startAsLearnerUnlessVoter(RaftServer.Division division) {
        synchronized (division) {
            if (division.getInfo().isFollower() && division.getRaftConf().getPeer(division.getId()) == null) {
                try {
                    ReplayedSegments.method(division.getClass(), "setRole", RaftPeerRole.class, Object.class)
                            .invoke(division, RaftPeerRole.LISTENER, "no voter");
                } catch (ReflectiveOperationException another) {
                    throw new IllegalStateException("another version of Ratis than this was written for", another);
                }
            }
        }
    }

    /// Does nothing on a node that votes. The caller must not hold the lock of the division.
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
            try {
                Object role =
                        ReplayedSegments.method(division.getClass(), "getRole").invoke(division);
                return (CompletableFuture<?>) ReplayedSegments.method(role.getClass(), "shutdownFollowerState")
                        .invoke(role);
            } catch (ReflectiveOperationException another) {
                throw new IllegalStateException("another version of Ratis than this was written for", another);
            }
        }
    }
}
