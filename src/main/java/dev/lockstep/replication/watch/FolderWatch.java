package dev.lockstep.replication.watch;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.NativeFolderRoot;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Reports changes in a folder as they happen. Thread-safe.
public interface FolderWatch extends AutoCloseable {
    /// Watches by inotify(7). If the system has no inotify instance left, has the folder compared every few
    /// seconds instead.
    ///
    /// @param barrier a private directory for [#drain], outside the folder
    /// @param sink    called by a thread of the watch; must not block
    /// @param failed  receives a defect that ends the watch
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
                    .log("the folder cannot be watched; comparing it every few seconds instead");
            return new PollingWatch(reason, sink, failed);
        }
    }

    /// Starts reporting. Changes after the return are found at the latest by the next comparison of the folder.
    void start();

    WatchState state();

    /// Waits for the events that the kernel has queued before the call.
    ///
    /// @return completes once the sink has received all of them
    CompletableFuture<Void> drain();

    /// Records that a scan has listed a directory. If the directory is not watched, [#state] reports that until it
    /// is. Any thread.
    void listed(RelativePath directory);

    /// Watches a directory at once that this node has just made. Any thread.
    ///
    /// @return whether it is still empty: then every entry in it will have an event
    boolean watchEmpty(RelativePath directory);

    @Override
    void close();
}
