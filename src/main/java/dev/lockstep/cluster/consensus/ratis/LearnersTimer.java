package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failure.Io;
import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.server.RaftServer;

/// Stops the election timer thread of a learner. On a follower this thread starts elections, but on a learner it
/// only wakes up and sleeps again.
///
/// When a learner becomes a voter, Ratis 3.3 holds the server's lock (the lock of the `Division`) and waits for
/// the timer thread to exit. If the timer thread has just woken up and is waiting for the same lock, a deadlock
/// occurs, and the node receives no more entries. The thread of a learner is therefore stopped before any entry
/// is appended. Ratis starts a new thread when the node becomes a voter.
final class LearnersTimer {
    private LearnersTimer() {}

    /// Makes this node a learner as soon as its demotion from a voter to a reader begins. Ratis only ever changes
    /// the role in the other direction, and closes the log if a node that is being demoted starts an election.
    static void followDemotion(RaftServer.Division division) {
        if (division.getInfo().isFollower()
                && RaftMembers.is(RaftPeerRole.LISTENER, division.getId(), division.getRaftConf())) {
            becomeLearnerUnlessVoter(division);
        }
    }

    /// Makes this node a learner, unless the member list names this node as a voter. Ratis starts an unlisted
    /// node as a follower, for example after the node has rotated its key and kept its log. Without this method,
    /// Ratis would keep that role even after the node is added as a learner. The node would start an election as
    /// soon as the leader stops responding, and then close its log because it is not a voter.
    static void becomeLearnerUnlessVoter(RaftServer.Division division) {
        synchronized (division) {
            if (division.getInfo().isFollower()
                    && !RaftMembers.is(RaftPeerRole.FOLLOWER, division.getId(), division.getRaftConf())) {
                RatisInternals.setRole(division, RaftPeerRole.LISTENER);
            }
        }
    }

    /// Answers a request for a vote as a follower, even on a learner. A candidate asks only the voters in its own
    /// member list, which may be newer than this node's list. Ratis refuses the vote, so no leader might ever be
    /// elected (see section 4.1 of Ongaro's dissertation).
    static <T> T voting(RaftServer.Division division, Io.Supplier<T> vote) throws IOException {
        end(division);
        synchronized (division) {
            if (division.getInfo().isListener()) {
                RatisInternals.setRole(division, RaftPeerRole.FOLLOWER);
                try {
                    return vote.get();
                } finally {
                    RatisInternals.setRole(division, RaftPeerRole.LISTENER);
                    var _ = RatisInternals.stopElectionTimer(division);
                }
            }
        }
        return vote.get();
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
            return RatisInternals.stopElectionTimer(division);
        }
    }
}
