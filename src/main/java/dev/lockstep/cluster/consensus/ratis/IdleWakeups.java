package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.transport.RatisInternals;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JvmPauseMonitor;

/// Prevents two Ratis threads from waking up several times per second on an idle node.
final class IdleWakeups {
    private IdleWakeups() {}

    /// @param division the server's membership in its Raft group (a *division* in Ratis). The server and the
    ///     division must have been started
    static void rest(RaftServer server, RaftServer.Division division) {
        // The Ratis updater thread applies the log entries. By default, the thread polls ten times per
        // second, because it may miss a wake-up signal.
        Object state = RatisInternals.call(division, "getState");
        Object updater = RatisInternals.call(state, "getStateMachineUpdater");
        RatisInternals.set(updater, "awaitForSignal", new KeptSignal("applying", TimeUnit.MINUTES.toMillis(1)));
        // The pause monitor makes a leader step down after a process pause of ten seconds. The monitor is
        // unnecessary, because another leader has been elected by then, and the old leader learns of the
        // election from the first answer of a follower.
        ((JvmPauseMonitor) RatisInternals.get(server, "pauseMonitor")).stop();
    }
}
