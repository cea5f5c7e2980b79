package dev.lockstep.replication.watch;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.linux.Errno;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports changes in a folder as they happen. Thread-safe.
public interface FolderWatch extends AutoCloseable {
    /// Creates a watch that uses inotify(7). If the system has no inotify instance or watch left, the returned
    /// watch requests a scan of the whole folder every 10 s instead.
    ///
    /// @param barrier a private directory outside the folder, which [#drain] uses
    /// @param sink receives the hints on the watch's own thread; must not block
    /// @param failed receives an unexpected exception that stops the watch
    static FolderWatch open(
            NativeFolderRoot root, Path barrier, Echo echo, Consumer<Hint> sink, Consumer<Throwable> failed)
            throws FolderException {
        Logger log = LoggerFactory.getLogger(FolderWatch.class);
        try {
            return new InotifyWatcher(root, barrier, echo, sink);
        } catch (FolderException refused) {
            String reason = switch (refused.errno()) {
                case TOO_MANY_OPEN -> "no inotify instance left: raise fs.inotify.max_user_instances (sysctl)";
                case NO_SPACE -> InotifyWatcher.NO_WATCHES;
                default -> throw refused;
            };
            log.atWarn()
                    .addKeyValue("reason", reason)
                    .log("cannot watch the folder with inotify; scanning it every few seconds instead");
            ErrorCode code =
                    refused.errno() == Errno.NO_SPACE ? ErrorCode.INOTIFY_WATCHES : ErrorCode.INOTIFY_INSTANCES;
            return new PollingWatch(code, reason, sink, failed);
        }
    }

    /// Starts reporting. A change that is made after this method returns is reported, or is found by the next
    /// full scan.
    void start(WatchScope scope);

    /// Adds or removes the watch of a directory, as the [WatchScope] now requires. The root stands for all
    /// directories. A directory that gets a watch is reported as changed before the next [#drain] completes.
    void refresh(RelativePath directory);

    WatchState state();

    /// Flushes the events that the kernel has queued before this call.
    ///
    /// @return a future that completes when all those events have been reported as hints
    CompletableFuture<Void> drain();

    /// Records that a scan has listed a directory. If the directory is not being watched, [#state] reports a
    /// problem until the watch has been added.
    void listed(RelativePath directory);

    /// Immediately starts to watch a directory that this node has just created.
    ///
    /// @return whether the directory is still empty, which means that every future entry in it will cause an
    ///     event
    boolean watchEmpty(RelativePath directory);

    @Override
    void close();
}
