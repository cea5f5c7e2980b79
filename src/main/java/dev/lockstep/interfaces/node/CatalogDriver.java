package dev.lockstep.interfaces.node;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.cluster.consensus.Commit;
import dev.lockstep.cluster.consensus.ReplicatedState;
import dev.lockstep.replication.replica.FolderReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Applies commits to the catalog, and passes the results to the replica, which updates the folder.
public final class CatalogDriver implements ReplicatedState {
    private static final Logger log = LoggerFactory.getLogger(CatalogDriver.class);

    private final Catalog catalog;
    /// The commits up to this log index are already in the catalog, and their file contents are on disk.
    private final long settledIndex;
    private final LongConsumer passed;
    private final CompletableFuture<FolderReplica> replica = new CompletableFuture<>();
    private final Consumer<Throwable> failed;
    private final List<BiConsumer<Applied, Bytes>> listeners = new CopyOnWriteArrayList<>();
    private volatile long installedIndex;

    /// @param syncedIndex the log index up to which an earlier run has synced its writes to disk; see
    ///     [dev.lockstep.replication.replica.recovery.PreviousRun]
    /// @param passed receives each log index after the catalog has applied it, on the thread that applies commits
    /// @param failed receives a fatal error, after which the node must exit
    public CatalogDriver(Catalog catalog, long syncedIndex, LongConsumer passed, Consumer<Throwable> failed) {
        this.catalog = catalog;
        this.settledIndex = Math.min(syncedIndex, catalog.appliedIndex());
        this.passed = passed;
        this.failed = failed;
    }

    /// Connects the replica, which updates the folder. The replica receives every commit that is applied after
    /// this call. It does not need the earlier commits, because it compares the folder with the whole catalog at
    /// startup.
    public void feeds(FolderReplica theReplica) {
        theReplica.advanced(catalog.appliedIndex());
        replica.complete(theReplica);
    }

    /// @param listener receives each commit and its command on the applying thread, and must not block
    public void listens(BiConsumer<Applied, Bytes> listener) {
        listeners.add(listener);
    }

    /// Returns the log index of the last Raft snapshot that the node has begun to install since it started, or 0
    /// if there is none.
    long installedIndex() {
        return installedIndex;
    }

    @Override
    public long appliedIndex() {
        return catalog.appliedIndex();
    }

    @Override
    public int apply(Commit commit) {
        if (commit.logIndex() <= settledIndex) {
            advance(commit.logIndex());
            return 0;
        }
        Applied applied = catalog.apply(commit.logIndex(), commit.command());
        passed.accept(commit.logIndex());
        listeners.forEach(listener -> listener.accept(applied, commit.command()));
        FailPoint.CATALOG_APPLIED.pass();
        if (applied.result() == Result.UNREADABLE) {
            log.atWarn().addKeyValue("logIndex", commit.logIndex()).log("skipped an unreadable log entry");
        }
        try {
            replica.join().applied(applied);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        return applied.touched().size();
    }

    @Override
    public boolean isReadable(Bytes command) {
        return CommandCodec.isOfKnownFormat(command);
    }

    @Override
    public void advance(long logIndex) {
        catalog.advance(logIndex);
        passed.accept(logIndex);
        replica.join().advanced(logIndex);
    }

    @Override
    public Pin pin() {
        Catalog.Pinned pinned = catalog.pin();
        return new Pin() {
            @Override
            public long logIndex() {
                return pinned.appliedIndex();
            }

            @Override
            public void writeTo(Path file) throws IOException {
                pinned.writeTo(file);
                // Once the snapshot exists, the log may be truncated and cannot be replayed after a crash. The
                // catalog therefore has to be flushed to disk first.
                catalog.flush();
            }

            @Override
            public void close() {
                pinned.close();
            }
        };
    }

    @Override
    public long estimatedSnapshotBytes() {
        return catalog.estimatedSnapshotBytes();
    }

    @Override
    public void install(Path file, long logIndex) throws IOException {
        installedIndex = logIndex;
        catalog.install(file, logIndex);
        passed.accept(logIndex);
        var _ = replica.thenAccept(running -> running.installed(logIndex));
    }

    @Override
    public CompletableFuture<Void> syncPoint(long logIndex) {
        return replica.join().syncPoint(logIndex);
    }

    @Override
    public void failed(Throwable cause) {
        failed.accept(cause);
    }
}
