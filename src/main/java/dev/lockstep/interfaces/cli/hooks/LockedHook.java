package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.history.lock.LockState;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ChangeStream;
import dev.lockstep.interfaces.cli.locks.LeasedLock;
import dev.lockstep.interfaces.cli.locks.LockWait;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;

/// One run of a hook whose setting `servers` asks for a cluster lock. A hook that runs on one server commits its
/// output and then records the run, so that the next holder of the lock can wait for that output.
final class LockedHook {
    /// The hook service reports a hook as failed if it has waited this long, and tries again later.
    private static final Duration PATIENCE = Duration.ofHours(1);

    private final Hook hook;
    private final Path folder;
    private final String index;
    private final long settledIndex;
    private final boolean isAll;

    /// @param index the log index up to which this run handles the changes
    /// @param settledIndex the log index up to which no change is still waiting for its file
    /// @param isAll whether the individual changes are unknown
    LockedHook(Hook hook, Path folder, String index, long settledIndex, boolean isAll) {
        this.hook = hook;
        this.folder = folder;
        this.index = index;
        this.settledIndex = settledIndex;
        this.isAll = isAll;
    }

    HookCommand.Ending run(ApiClient node, List<ChangeStream.Received> changes)
            throws IOException, InterruptedException {
        // A server that has failed must not stop the hooks of the other servers, so its lock is taken over.
        LockWait wait = new LockWait(
                node,
                LockState.HOOKS + "/" + hook.name(),
                true,
                Duration.ZERO,
                reason -> System.out.println(hook.name() + ": waiting for its lock: " + reason));
        LeasedLock lock = wait.acquire(PATIENCE, PATIENCE, held -> !isHandled(held, changes))
                .orElseThrow();
        try {
            return isHandled(lock, changes)
                    ? new HookCommand.Ending(true, "done by another server")
                    : run(node, lock, changes);
        } finally {
            lock.abandon();
        }
    }

    private long covered(LeasedLock lock) {
        return hook.servers() == Hook.Servers.ONE ? lock.coveredIndex() : 0;
    }

    private boolean isHandled(LeasedLock lock, List<ChangeStream.Received> changes) {
        return covered(lock) > 0
                && (isAll
                        ? Long.parseLong(index) <= covered(lock)
                        : open(lock, changes).isEmpty());
    }

    private List<JsonNode> open(LeasedLock lock, List<ChangeStream.Received> changes) {
        return changes.stream()
                .filter(change -> change.line().index() > covered(lock))
                .map(ChangeStream.Received::json)
                .toList();
    }

    private HookCommand.Ending run(ApiClient node, LeasedLock lock, List<ChangeStream.Received> changes)
            throws IOException, InterruptedException {
        HookCommand.Ending ending = null;
        try {
            ending = new HookCommand(lock::start).run(hook, folder, index, open(lock, changes), isAll);
        } finally {
            lock.finish(
                    Duration.ofSeconds(ending == null ? 0 : LeasedLock.CHILDREN_SECONDS),
                    message -> System.out.println(hook.name() + ": " + message));
        }
        if (hook.servers() == Hook.Servers.ONE) {
            commitOutput(node);
            lock.record(Math.max(covered(lock), ending.isDone() ? settledIndex : 0));
        }
        return ending;
    }

    /// The command may have written anywhere in the folder. A file that the node cannot read is not waited for.
    private static void commitOutput(ApiClient node) throws IOException {
        SyncReport report = node.postQuietly(
                        "/v1/sync",
                        new RequestBodies.Sync(false, false, false, LeasedLock.COMMIT_MAX.toMillis()),
                        LeasedLock.COMMIT_MAX.multipliedBy(2))
                .as(SyncReport.class);
        if (report.index() < 0) {
            throw new IOException("its files could not be committed: " + String.join("; ", report.unsettled()));
        }
    }
}
