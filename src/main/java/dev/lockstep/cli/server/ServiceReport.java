package dev.lockstep.cli.server;

import dev.lockstep.api.FolderBoard;
import dev.lockstep.node.Node;
import dev.lockstep.node.NodeStatus;
import dev.lockstep.state.ServiceNotifier;
import java.time.Duration;
import java.util.concurrent.CompletionException;

/// Reports to systemd that the node is ready and alive, with a line about its state, and logs changes of that state.
/// Puts each status on the [FolderBoard].
final class ServiceReport {
    /// A fraction of the unit's `WatchdogSec=`.
    private static final Duration EVERY = Duration.ofSeconds(5);

    private final ServiceNotifier notifier = ServiceNotifier.fromEnvironment();
    private final StateLog states = new StateLog();
    private final Node node;
    private final FolderBoard board;

    ServiceReport(Node node, FolderBoard board) {
        this.board = board;
        this.node = node;
    }

    void ready() {
        notifier.send("READY=1");
    }

    void untilInterrupted() throws InterruptedException {
        while (true) {
            report();
            Thread.sleep(EVERY);
        }
    }

    private void report() {
        try {
            NodeStatus status = node.status();
            board.put(status);
            states.see(status.hasQuorum(), status.deletionsHalted());
            // Repeats READY=1, because the first message may have been lost.
            notifier.send("READY=1", "WATCHDOG=1", "STATUS=" + line(status));
        } catch (CompletionException late) {
            // Without a status, no sign of life is sent.
        }
    }

    private static String line(NodeStatus status) {
        String leader = status.leader() == null ? "no leader, changes wait" : "leader " + status.leader();
        return status.folder() + ": " + status.entries() + " entries, " + leader
                + (status.inSync()
                        ? ", in sync"
                        : ", " + status.pending() + " to send, " + status.toPlace() + " to place");
    }
}
