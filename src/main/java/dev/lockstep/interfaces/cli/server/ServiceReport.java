package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.base.text.Words;
import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.interfaces.api.FolderRegistry;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.CatchUpText;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;

/// Sends readiness, watchdog and status notifications for a node to systemd. Also stores the node's latest status in
/// the [FolderRegistry]. [ServiceStart] decides when the node counts as started.
final class ServiceReport {
    /// The interval between reports. It must be well below the `WatchdogSec=` of the systemd unit.
    private static final Duration EVERY = Duration.ofSeconds(5);

    /// How often readiness is checked while `systemctl start` is waiting.
    private static final Duration STARTING_EVERY = Duration.ofMillis(100);

    private final ServiceNotifier notifier = ServiceNotifier.fromEnvironment();

    private final ServiceStart start = new ServiceStart(System::nanoTime);
    private final Node node;
    private final FolderRegistry board;
    private final BooleanSupplier started;
    private boolean isServiceReady;

    /// @param started returns true when all nodes of the process have started. It is polled only after this node
    ///     has started.
    ServiceReport(Node node, FolderRegistry board, BooleanSupplier started) {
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

            if (isServiceReady) {
                // READY=1 is sent again with every report, because the first message may have been lost.
                notifier.send("READY=1", "WATCHDOG=1", "STATUS=" + line(status));
            } else {
                notifier.send("WATCHDOG=1", "STATUS=" + line(status));
            }
        } catch (CompletionException late) {
            // The node did not return its status, so no watchdog notification is sent.
        }
    }

    private static String line(NodeStatus status) {
        CatchUpStatus progress = status.catchingUp();
        if (progress != null && progress.isIncomplete() && status.hasQuorum()) {
            return status.folder() + ": catching up, " + new CatchUpText(progress).line();
        }
        String leader =
                status.leader() == null ? "no leader, so changes cannot be committed" : "leader " + status.leader();
        return status.folder() + ": " + Words.plainCount(status.entries(), "entry", "entries") + ", " + leader
                + (status.inSync()
                        ? ", in sync"
                        : ", " + Words.count(status.pending(), "change") + " to send, " + status.toPlace()
                                + " to write to disk");
    }
}
