package dev.lockstep.cluster.consensus.ratis.snapshot;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.ReplicatedState;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import org.apache.ratis.io.MD5Hash;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Writes snapshots of the catalog, one at a time, while the log keeps running. Snapshots contain no file
/// contents.
///
/// 1. A snapshot is due after 20,000 entries, or when the log has grown by both 64 MiB and twice the size of the
///    last snapshot (see [SnapshotSchedule]).
/// 2. A frozen view of the state is taken immediately, and another thread writes that view to a file. The
///    snapshot is used only after the effects of all its commits are durable outside of the log (a *sync point*).
/// 3. [Compaction] then compacts the log at least up to the previous snapshot, even if a member is offline.
///
/// A member that is further behind catches up by installing the leader's snapshot (see `SnapshotCatchUp`).
/// `Rescans` then compares the member's folder index with the new catalog, and `Fetches` fetches the missing file
/// contents.
public final class SnapshotWriter {
    private static final String UNFINISHED = ".unfinished";
    private static final Logger log = LoggerFactory.getLogger(SnapshotWriter.class);

    private final ReplicatedState state;
    private final SimpleStateMachineStorage storage;
    private @Nullable Thread writing;
    private @Nullable SingleFileSnapshotInfo finished;
    private boolean isClosed;

    public SnapshotWriter(ReplicatedState state, SimpleStateMachineStorage storage) {
        this.state = state;
        this.storage = storage;
    }

    public synchronized boolean isWriting() {
        return writing != null;
    }

    /// @return the snapshot that was finished since the last call, or null if there is none
    public synchronized @Nullable SingleFileSnapshotInfo takeFinished() {
        SingleFileSnapshotInfo taken = finished;
        finished = null;
        return taken;
    }

    /// Starts a snapshot of the current state, unless a snapshot is in progress. Called on the thread that
    /// applies log entries.
    ///
    /// @return whether a snapshot was started
    public synchronized boolean begin(TermIndex applied) {
        // After a restart, the catalog may be ahead of the log entries that Ratis has replayed so far. No
        // snapshot is taken until the replay has caught up with the catalog.
        if (writing != null || finished != null || isClosed || state.appliedIndex() > applied.getIndex()) {
            return false;
        }
        ReplicatedState.Pin pin = state.pin();
        Path target =
                storage.getSnapshotFile(applied.getTerm(), applied.getIndex()).toPath();
        writing = Thread.ofPlatform().daemon(true).name("snapshot").start(() -> write(pin, applied, target));
        return true;
    }

    private void write(ReplicatedState.Pin pin, TermIndex applied, Path target) {
        SingleFileSnapshotInfo written = null;
        Path unfinished = target.resolveSibling(target.getFileName() + UNFINISHED);
        try (pin) {
            Files.deleteIfExists(unfinished);
            pin.writeTo(unfinished);
            DurableFiles files = new DurableFiles();
            files.sync(unfinished);
            FailPoint.SNAPSHOT_WRITTEN.reach();
            MD5Hash digest = md5(unfinished);
            Futures.get(state.syncPoint(applied.getIndex()));
            FailPoint.SNAPSHOT_SYNCED.reach();
            MD5FileUtil.saveMD5File(target.toFile(), digest);
            FailPoint.SNAPSHOT_SUMMED.reach();
            files.place(unfinished, target);
            FailPoint.SNAPSHOT_NAMED.reach();
            written = new SingleFileSnapshotInfo(new FileInfo(target, digest), applied);
        } catch (IOException failure) {
            log.atWarn()
                    .addKeyValue("cause", failure.toString())
                    .log("the snapshot could not be written, so the Raft log is not compacted");
            // The part that was written may be what has filled the disk.
            boolean _ = Io.orElse(() -> Files.deleteIfExists(unfinished), false);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            finish(written);
        }
    }

    /// Computes the MD5 checksum of a file by streaming it. The equivalent method in Ratis 3.3 memory-maps the
    /// whole file. That increases the resident memory, and fails for files above 2 GiB.
    static MD5Hash md5(Path file) throws IOException {
        MessageDigest digest = MD5FileUtil.newMD5();
        try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
            in.transferTo(OutputStream.nullOutputStream());
        }
        return MD5Hash.newInstance(digest.digest());
    }

    private synchronized void finish(@Nullable SingleFileSnapshotInfo written) {
        writing = null;
        if (written != null) {
            finished = written;
        }
    }

    /// Deletes the files that a killed process left unfinished.
    public void removeUnfinished(Path directory) throws IOException {
        try (DirectoryStream<Path> leftovers = Files.newDirectoryStream(directory, "*" + UNFINISHED)) {
            for (Path leftover : leftovers) {
                Files.delete(leftover);
            }
        }
    }

    public synchronized void close() {
        isClosed = true;
        if (writing != null) {
            writing.interrupt();
        }
    }
}
