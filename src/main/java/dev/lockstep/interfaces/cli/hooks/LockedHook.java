package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.history.lock.LockState;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ChangeStream;
import dev.lockstep.interfaces.cli.locks.LeasedLock;
import dev.lockstep.interfaces.cli.locks.LockWait;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import tools.jackson.databind.JsonNode;

/// One run of a hook whose setting `servers` asks for a cluster lock. The lock only takes turns: it does not hand
/// over files, so it is abandoned instead of released.
///
/// @param index the log index up to which this run handles the changes
/// @param isAll whether the individual changes are unknown
record LockedHook(Hook hook, Path folder, String index, boolean isAll) {
    /// The hook service reports a hook as failed if it has waited this long, and tries again later.
    private static final Duration PATIENCE = Duration.ofHours(1);

    HookCommand.Ending run(ApiClient node, List<ChangeStream.Received> changes)
            throws IOException, InterruptedException {
        // A server that has failed must not stop the hooks of the other servers, so its lock is taken over.
        LockWait wait = new LockWait(
                node,
                LockState.HOOKS + "/" + hook.name(),
                true,
                Duration.ZERO,
                reason -> System.out.println(hook.name() + ": waiting for its lock: " + reason));
        LeasedLock lock = wait.acquire(PATIENCE, PATIENCE, _ -> {}).orElseThrow();
        try {
            return run(lock, changes);
        } finally {
            lock.abandon();
        }
    }

    private HookCommand.Ending run(LeasedLock lock, List<ChangeStream.Received> changes)
            throws IOException, InterruptedException {
        boolean isOne = hook.servers() == Hook.Servers.ONE;
        long covered = isOne ? lock.coveredIndex() : 0;
        List<JsonNode> open = changes.stream()
                .filter(change -> change.line().index() > covered)
                .map(ChangeStream.Received::json)
                .toList();
        if (covered > 0 && (isAll ? Long.parseLong(index) <= covered : open.isEmpty())) {
            return new HookCommand.Ending(true, "done by another server");
        }
        HookCommand.Ending ending;
        try {
            ending = new HookCommand(lock::start).run(hook, folder, index, open, isAll);
        } finally {
            lock.finish();
        }
        if (isOne && ending.isDone()) {
            lock.record(Long.parseLong(index));
        }
        return ending;
    }
}
