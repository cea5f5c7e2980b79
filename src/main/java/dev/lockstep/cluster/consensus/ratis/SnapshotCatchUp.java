package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSender;
import dev.lockstep.cluster.link.NetworkLink;
import java.io.IOException;
import java.time.Duration;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Brings one follower up to date with a snapshot.
///
/// 1. A new member waits for a new snapshot if that is cheaper than replaying the log since the last snapshot.
/// 2. [SnapshotSender] sends the snapshot.
/// 3. `Compaction` keeps the entries after the snapshot until the follower has caught up. Otherwise, if a
///    transfer took longer than the interval between two snapshots, the follower would need one snapshot after
///    another, indefinitely.
///
/// Only the thread of the follower's [EntrySender] uses this class, except for [#neededIndex].
final class SnapshotCatchUp {
    /// The maximum time to wait for a new snapshot. A snapshot is complete only once its commits are durable in
    /// the folder, which may never happen while replication is halted. After this time, the new member receives
    /// the previous snapshot and the log.
    private static final Duration NEW_SNAPSHOT_MAX = Duration.ofSeconds(60);

    /// Log entries are no longer kept for a follower that has not responded for this long.
    private static final Duration SILENCE_MAX = Duration.ofSeconds(30);

    private static final long RETRY_PAUSE_MILLIS = 1000;
    private static final long NOTHING = Long.MAX_VALUE;
    private static final Logger log = LoggerFactory.getLogger(SnapshotCatchUp.class);

    private final GrpcLogAppender sender;
    private final FollowerInfo follower;
    private final CatalogStateMachine machine;
    private final NetworkLink link;
    private final long createdNanos = System.nanoTime();
    private final long snapshotIndexAtFirst;

    /// The log index of the snapshot that was sent last. It is reset when the follower has caught up.
    private volatile long sentIndex = NOTHING;

    /// A point in time shortly after a failed snapshot transfer, or null if the last transfer did not fail. The
    /// next transfer waits until the follower has answered a heartbeat after this time. Otherwise, the leader
    /// would read the snapshot repeatedly for a member that is switched off.
    private @Nullable Timestamp retryAfter;

    SnapshotCatchUp(GrpcLogAppender sender, NetworkLink link) {
        this.sender = sender;
        this.follower = sender.getFollower();
        this.machine = (CatalogStateMachine) sender.getServer().getStateMachine();
        this.link = link;
        this.snapshotIndexAtFirst = machine.snapshotIndex();
    }

    /// Sends a snapshot if the follower needs one, and blocks during the transfer.
    ///
    /// @return whether log entries may be sent to the follower now
    boolean sendIfNeeded() {
        if (awaitsNewSnapshot()) {
            return false;
        }
        SnapshotInfo snapshot = machine.getLatestSnapshot();
        if (sender.shouldInstallSnapshot(snapshot != null) && snapshot != null) {
            boolean mayTry =
                    retryAfter == null || follower.getLastRpcResponseTime().compareTo(retryAfter) > 0;
            return mayTry && send(snapshot);
        }
        if (follower.getMatchIndex() >= machine.snapshotIndex() && !sender.hasAppendEntries()) {
            sentIndex = NOTHING;
        }
        return true;
    }

    private boolean awaitsNewSnapshot() {
        return sender.getLeaderState().isFollowerBootstrapping(follower)
                && !follower.hasAttemptedToInstallSnapshot()
                && machine.snapshotIndex() == snapshotIndexAtFirst
                && System.nanoTime() - createdNanos < NEW_SNAPSHOT_MAX.toNanos()
                && machine.requestSnapshotIfCheaper();
    }

    private boolean send(SnapshotInfo snapshot) {
        sentIndex = snapshot.getIndex();
        try {
            new SnapshotSender(sender, link).send(snapshot);
        } catch (IOException failed) {
            sentIndex = NOTHING;
            retryAfter = Timestamp.currentTime().addTimeMs(RETRY_PAUSE_MILLIS);
            log.atDebug()
                    .addKeyValue("peer", follower.getId())
                    .addKeyValue("cause", Causes.text(failed))
                    .log("the snapshot could not be sent; will retry");
            return false;
        }
        retryAfter = null;
        follower.getErrorState().updateErrorCount(false);
        follower.setSnapshotIndex(snapshot.getIndex());
        follower.setAttemptedToInstallSnapshot();
        return true;
    }

    /// Returns the first log index that must be kept for this follower, or [Long#MAX_VALUE] if there is none.
    /// Thread-safe.
    long neededIndex() {
        boolean isAlive =
                sender.isRunning() && follower.getLastRpcResponseTime().elapsedTimeMs() < SILENCE_MAX.toMillis();
        return isAlive ? Math.max(sentIndex, follower.getMatchIndex()) : NOTHING;
    }
}
