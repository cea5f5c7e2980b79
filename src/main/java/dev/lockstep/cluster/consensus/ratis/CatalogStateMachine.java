package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.consensus.Commit;
import dev.lockstep.cluster.consensus.ReplicatedState;
import dev.lockstep.cluster.consensus.ratis.snapshot.Compaction;
import dev.lockstep.cluster.consensus.ratis.snapshot.ReceivedParts;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotLoading;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSchedule;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotWriter;
import dev.lockstep.cluster.consensus.ratis.storage.LogFrame;
import dev.lockstep.cluster.consensus.ratis.storage.MembersFile;
import dev.lockstep.cluster.consensus.ratis.storage.ReplayedSegments;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.statemachine.impl.SimpleStateMachineStorage;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.MD5FileUtil;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Applies the log to a [ReplicatedState], one entry at a time and in order. A failure stops the node, so no
/// entry is ever skipped.
final class CatalogStateMachine extends BaseStateMachine {
    private static final Logger log = LoggerFactory.getLogger(CatalogStateMachine.class);

    private final ReplicatedState state;
    private final SimpleStateMachineStorage storage = new SnapshotStorage();
    private final SnapshotWriter snapshots;
    private final SnapshotSchedule pace;
    private final Compaction compaction;
    private final FullDiskGuard disk;
    private volatile @Nullable ReplayedSegments replayed;
    private final MembersFile members;
    private final SnapshotLoading loading = new SnapshotLoading();
    private volatile @Nullable Supplier<IOException> whyStopped;
    private volatile boolean isStopping;
    private volatile boolean isCompactionHeld;
    private volatile Runnable onNewLeader = () -> {};
    private volatile Runnable onClose = () -> {};
    private boolean isOneTooMany;
    private @Nullable SingleFileSnapshotInfo newest;

    /// Caches which snapshot is the latest, and skips needless cleanups of old snapshots. The storage class of
    /// Ratis lists the snapshot directory for both operations, and Ratis calls them often. Ratis runs the cleanup
    /// after each log entry. Until a snapshot exists, Ratis also asks for the latest snapshot with each message.
    private final class SnapshotStorage extends SimpleStateMachineStorage {
        private volatile @Nullable SingleFileSnapshotInfo latest;

        @Override
        public void init(RaftStorage raftStorage) throws IOException {
            super.init(raftStorage);
            loadLatestSnapshot();
        }

        @Override
        public @Nullable SingleFileSnapshotInfo getLatestSnapshot() {
            return latest;
        }

        /// Ratis also calls this method for each snapshot that it loads, but never on two threads at once.
        @Override
        public @Nullable SingleFileSnapshotInfo updateLatestSnapshot(@Nullable SingleFileSnapshotInfo info) {
            SingleFileSnapshotInfo updated = super.updateLatestSnapshot(info);
            latest = updated;
            return updated;
        }

        @Override
        public void cleanupOldSnapshots(SnapshotRetentionPolicy policy) throws IOException {
            if (isOneTooMany) {
                isOneTooMany = false;
                super.cleanupOldSnapshots(policy);
            }
        }
    }

    CatalogStateMachine(
            ReplicatedState state,
            MembersFile members,
            SnapshotSchedule pace,
            Compaction compaction,
            FullDiskGuard disk) {
        this.disk = disk;
        this.pace = pace;
        this.compaction = compaction;
        this.state = state;
        this.members = members;
        this.snapshots = new SnapshotWriter(state, storage);
    }

    FullDiskGuard disk() {
        return disk;
    }

    boolean isReadable(Bytes command) {
        return state.isReadable(command);
    }

    /// Returns the log index of the latest snapshot, or a negative number if there is none. Thread-safe.
    long snapshotIndex() {
        SingleFileSnapshotInfo latest = storage.getLatestSnapshot();
        return latest == null ? RaftLog.INVALID_LOG_INDEX : latest.getIndex();
    }

    /// Requests a snapshot if that lets a new member catch up faster (see [SnapshotSchedule#requestIfCheaper]).
    /// The snapshot begins after the next log entry. Thread-safe.
    boolean requestSnapshotIfCheaper() {
        return pace.requestIfCheaper(state.estimatedSnapshotBytes());
    }

    /// Requests a new snapshot that includes `logIndex`. The request is ignored while another snapshot is being
    /// written. Thread-safe.
    ///
    /// @return whether the request was accepted. The snapshot then begins only after the next log entry
    boolean demandSnapshot(long logIndex) {
        if (snapshots.isWriting()) {
            return false;
        }
        pace.demand(logIndex);
        return true;
    }

    /// Marks the log as started. After this call, the node fails if the log stops unexpectedly. Before this call,
    /// the code that starts the log has to report such a failure.
    ///
    /// @param cause supplies the reason why the log stopped
    /// @param beforeLogCloses runs after the last entry is applied, whoever closes the log
    void started(Supplier<IOException> cause, Runnable beforeLogCloses) {
        whyStopped = cause;
        onClose = beforeLogCloses;
    }

    /// @param action runs when the leader changes. The action must not block, because it runs while a Ratis lock
    ///     is held
    void onNewLeader(Runnable action) {
        onNewLeader = action;
    }

    @Override
    public void notifyLeaderChanged(RaftGroupMemberId self, RaftPeerId leader) {
        onNewLeader.run();
    }

    /// Marks the shutdown as intended, so that the node does not fail when the log stops.
    void stopping() {
        isStopping = true;
        loading.close();
    }

    /// Sets the object that drops old log segments from memory once their entries are applied. Ratis may begin to
    /// replay the log before this call.
    void replays(ReplayedSegments segments) {
        replayed = segments;
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage) throws IOException {
        super.initialize(server, group, raftStorage);
        getLifeCycle().startAndTransition(() -> {
            storage.init(raftStorage);
            ReceivedParts.removeAllBut(raftStorage, "");
            snapshots.removeUnfinished(
                    raftStorage.getStorageDir().getStateMachineDir().toPath());
            load(storage.getLatestSnapshot());
        });
    }

    @Override
    public void pause() {
        loading.announce();
        if (getLifeCycleState() == LifeCycle.State.RUNNING) {
            getLifeCycle().transition(LifeCycle.State.PAUSING);
            getLifeCycle().transition(LifeCycle.State.PAUSED);
        }
    }

    @Override
    public void reinitialize() throws IOException {
        loading.begin();
        try {
            load(storage.loadLatestSnapshot());
        } catch (IOException | RuntimeException | Error failed) {
            loading.close();
            state.failed(failed);
            throw failed;
        }
        if (getLifeCycleState() == LifeCycle.State.PAUSED) {
            getLifeCycle().transition(LifeCycle.State.STARTING);
            getLifeCycle().transition(LifeCycle.State.RUNNING);
        }
        loading.end();
    }

    @Override
    public TermIndex getLastAppliedTermIndex() {
        loading.goesOn();
        return super.getLastAppliedTermIndex();
    }

    private void load(@Nullable SingleFileSnapshotInfo snapshot) throws IOException {
        if (snapshot == null) {
            return;
        }
        if (snapshot.getIndex() > state.appliedIndex()) {
            var digest = snapshot.getFile().getFileDigest();
            if (digest != null) {
                MD5FileUtil.verifySavedMD5(snapshot.getFile().getPath().toFile(), digest);
            }
            new DurableFiles().sync(snapshot.getFile().getPath());
            FailPoint.INSTALL_VERIFIED.reach();
            state.install(snapshot.getFile().getPath(), snapshot.getIndex());
            FailPoint.INSTALL_DONE.reach();
            log.atInfo().addKeyValue("logIndex", snapshot.getIndex()).log("snapshot installed");
        }
        newest = snapshot;
        pace.begun(snapshot.getIndex());
        pace.finished();
        compaction.loaded();
        setLastAppliedTermIndex(snapshot.getTermIndex());
    }

    @Override
    public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
        loading.goesOn();
        LogEntryProto entry = java.util.Objects.requireNonNull(transaction.getLogEntry());
        orFail(() -> {
            Bytes command = LogFrame.command(entry.getStateMachineLogEntry().getLogData());
            if (command == null) {
                state.advance(entry.getIndex());
            } else {
                pace.changed(state.apply(new Commit(entry.getIndex(), entry.getTerm(), command)));
            }
        });
        updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
        int sizeBytes = entry.getStateMachineLogEntry().getLogData().size();
        pace.applied(sizeBytes);
        compaction.applied(entry.getIndex(), sizeBytes);
        ReplayedSegments segments = replayed;
        if (segments != null) {
            segments.applied(entry.getIndex(), sizeBytes);
        }
        return CompletableFuture.completedFuture(answer(entry.getIndex()));
    }

    /// Runs an action for a log entry, and stops the node if the action throws. Skipping the log entry would make
    /// this node diverge from the cluster.
    private void orFail(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error defect) {
            state.failed(defect);
            throw defect;
        }
    }

    @Override
    public void notifyTermIndexUpdated(long term, long index) {
        loading.goesOn();
        orFail(() -> state.advance(index));
        super.notifyTermIndexUpdated(term, index);
    }

    /// This method is synchronized, because two Ratis threads may call it simultaneously. That happens if a
    /// membership change directly follows a snapshot from the leader.
    @Override
    public synchronized void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        try {
            members.keep(index, configuration);
        } catch (IOException refused) {
            state.failed(refused);
        }
    }

    @Override
    public CompletableFuture<Message> query(Message request) {
        // Call `super` instead of this class's `getLastAppliedTermIndex`, which would tell `loading` that a
        // snapshot has finished loading. That signal could be premature, because Ratis runs waiting queries
        // before it has finished loading a snapshot.
        return CompletableFuture.completedFuture(
                answer(super.getLastAppliedTermIndex().getIndex()));
    }

    private static Message answer(long logIndex) {
        return Message.valueOf(
                UnsafeByteOperations.unsafeWrap(Bytes.ofLong(logIndex).unsafeArray()));
    }

    /// Starts a snapshot when one is due. Ratis calls this method after each log entry.
    ///
    /// @return the index up to which Ratis may compact the log (see [Compaction]), or a negative number for no
    ///     compaction
    @Override
    public long takeSnapshot() {
        TermIndex applied = getLastAppliedTermIndex();
        SingleFileSnapshotInfo finished = snapshots.takeFinished();
        if (finished == null) {
            if (pace.isDue(applied.getIndex(), newest)) {
                orFail(() -> begin(applied));
            }
            return compactionIndex();
        }
        SingleFileSnapshotInfo latest = storage.getLatestSnapshot();
        if (latest != null && finished.getIndex() < latest.getIndex()) {
            // The leader has sent a newer snapshot in the meantime. The local snapshot is ignored, because
            // Ratis shuts the log down if the snapshot index decreases.
            return RaftLog.INVALID_LOG_INDEX;
        }
        storage.updateLatestSnapshot(finished);
        isOneTooMany = true;
        long before = newest == null ? RaftLog.INVALID_LOG_INDEX : newest.getIndex();
        newest = finished;
        pace.finished();
        compaction.finished(before, finished.getFile().getFileSize());
        return compactionIndex();
    }

    private long compactionIndex() {
        return isCompactionHeld ? RaftLog.INVALID_LOG_INDEX : compaction.take();
    }

    /// Postpones or resumes the compaction of the log. Thread-safe.
    void holdCompaction(boolean isHeld) {
        isCompactionHeld = isHeld;
    }

    private void begin(TermIndex applied) {
        if (disk.admits(state.estimatedSnapshotBytes()) && snapshots.begin(applied)) {
            pace.begun(applied.getIndex());
            compaction.begun(applied.getIndex());
        }
    }

    @Override
    public SimpleStateMachineStorage getStateMachineStorage() {
        return storage;
    }

    @Override
    public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto failedEntry) {
        state.failed(cause);
    }

    @Override
    public void notifyServerShutdown(org.apache.ratis.proto.RaftProtos.RoleInfoProto roleInfo, boolean allServer) {
        failUnlessStopping();
    }

    void failed(Throwable cause) {
        state.failed(cause);
    }

    private void failUnlessStopping() {
        Supplier<IOException> cause = whyStopped;
        if (cause != null && !isStopping) {
            state.failed(cause.get());
        }
    }

    /// Ratis calls this method at a normal shutdown, and also after an unexpected error. Ratis reports such an
    /// error in no other way.
    @Override
    public void close() {
        failUnlessStopping();
        loading.close();
        snapshots.close();
        onClose.run();
    }
}
