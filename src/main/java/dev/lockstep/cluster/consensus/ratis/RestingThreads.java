package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.storage.ReplayedSegments;
import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.JvmPauseMonitor;

/// Keeps two threads of Ratis from waking up several times a second on an idle node.
///
/// Ratis has no settings for that, so reflection finds its fields and methods, as in [ReplayedSegments].
final class RestingThreads {
    private RestingThreads() {}

    /// @param division of the server; both are started
    static void rest(RaftServer server, RaftServer.Division division) {
        try {
            // This thread applies entries, and polls for them ten times a second because it may miss a signal.
            Object state =
                    ReplayedSegments.method(division.getClass(), "getState").invoke(division);
            Object updater = ReplayedSegments.method(state.getClass(), "getStateMachineUpdater")
                    .invoke(state);
            field(updater, "awaitForSignal").set(updater, new KeptSignal("applying", TimeUnit.MINUTES.toMillis(1)));
            // This thread makes a leader step down after a pause of ten seconds. By then there is another leader,
            // and the first answer of a follower reports it.
            ((JvmPauseMonitor) field(server, "pauseMonitor").get(server)).stop();
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException("another version of Ratis than this was written for", another);
        }
    }

    static Field field(Object owner, String name) throws NoSuchFieldException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
