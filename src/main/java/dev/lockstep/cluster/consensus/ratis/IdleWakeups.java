package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.storage.ReplayedSegments;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JvmPauseMonitor;

/// Prevents two Ratis threads from waking up several times per second on an idle node.
///
/// Ratis has no settings for this, so its internal fields and methods are accessed by reflection, as in
/// [ReplayedSegments].
final class IdleWakeups {
    private IdleWakeups() {}

    /// @param division the server's membership in its Raft group (a *division* in Ratis). The server and the
    ///     division must have been started
    static void rest(RaftServer server, RaftServer.Division division) {
        try {
            // The Ratis updater thread applies the log entries. By default, the thread polls ten times per
            // second, because it may miss a wake-up signal.
            Object state =
                    ReplayedSegments.method(division.getClass(), "getState").invoke(division);
            Object updater = ReplayedSegments.method(state.getClass(), "getStateMachineUpdater")
                    .invoke(state);
            field(updater, "awaitForSignal").set(updater, new KeptSignal("applying", TimeUnit.MINUTES.toMillis(1)));
            // The pause monitor makes a leader step down after a process pause of ten seconds. The monitor is
            // unnecessary, because another leader has been elected by then, and the old leader learns of the
            // election from the first answer of a follower.
            ((JvmPauseMonitor) field(server, "pauseMonitor").get(server)).stop();
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException(
                    "unsupported Ratis version: an internal field or method is not accessible", another);
        }
    }

    static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
