package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.interfaces.api.FolderBoard;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.CatchUpText;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/// Reports to systemd that the node is ready and alive, with a line about its state, and logs changes of that state.
/// Puts each status on the [FolderBoard]. [ServiceStart] decides when the node counts as started.
final class ServiceReport {
    /// A fraction of the unit's `WatchdogSec=`.
    private static final Duration EVERY = Duration.ofSeconds(5);

    /// While `systemctl start` waits.
    private static final Duration STARTING_EVERY = Duration.ofMillis(100);

    private final ServiceNotifier notifier = ServiceNotifier.fromEnvironment();
    private final StateLog states = new StateLog();
    private final ServiceStart start = new ServiceStart(System::nanoTime);
    private final Node node;
    private final FolderBoard board;
    private final BooleanSupplier started;
    private boolean isServiceReady;

    /// @param started is called once this node has started, until it answers that all nodes of the process have
    ServiceReport(Node node, FolderBoard board, BooleanSupplier started) {
        this.board = board;
        this.node = node;
        this.started = started;
    }

    void untilInterrupted() throws InterruptedException {
        while (true) {
            report();
            if (isServiceReady || !notifier.isListening()) {
                Thread.sleep(EVERY);
            } else if (Polling.every(STARTING_EVERY).atMost(EVERY).until(this::hasStarted)) {
                isServiceReady = true;
                notifier.send("READY=1");
            }
        }
    }

    private boolean hasStarted() {
        try {
            return start.isOver(node.isReady(), node.hasQuorum()) && started.getAsBoolean();
        } catch (CompletionException late) {
            return false;
        }
    }

    private void report() {
        try {
            NodeStatus status = node.status();
            board.put(status);
            states.see(status.hasQuorum(), status.deletionsHalted());

            if (isServiceReady) {
                // Repeats READY=1, because the first message may have been lost.
                notifier.send("READY=1", "WATCHDOG=1", "STATUS=" + line(status));
            } else {
                notifier.send("WATCHDOG=1", "STATUS=" + line(status));
            }
        } catch (CompletionException late) {
            // Without a status, no sign of life is sent.
        }
    }

    private static String line(NodeStatus status) {
        CatchUpStatus progress = status.catchingUp();
        if (progress != null && progress.isIncomplete() && status.hasQuorum()) {
            return status.folder() + ": catching up, " + new CatchUpText(progress).line();
        }
        String leader = status.leader() == null ? "no leader, changes wait" : "leader " + status.leader();
        return status.folder() + ": " + status.entries() + " entries, " + leader
                + (status.inSync()
                        ? ", in sync"
                        : ", " + status.pending() + " to send, " + status.toPlace() + " to place");
    }
}
