package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.link.NetworkLink;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/// Sends the leader's log entries to one follower, and sends each new commit index once and without delay. By
/// default, Ratis sends a commit index with the next entry, or with a heartbeat up to 250 ms later. The only
/// alternative in Ratis is an extra log entry for every commit, which costs another fsync.
///
/// While entries are in flight, no extra message is sent for a new commit index. Such a message could overtake
/// the entries, so Ratis would omit the commit index from it. Only the regular heartbeats continue.
///
/// A high-latency follower receives the entries compressed, and only as many at a time as the congestion window
/// of its link allows.
final class EntrySender extends GrpcLogAppender {
    /// The time after which unacknowledged entries are resent. The delay gives Ratis enough time to process an
    /// acknowledgement that has just arrived.
    private static final long UNCONFIRMED_NANOS = Duration.ofSeconds(1).toNanos();

    private final AwaitForSignal signal = new KeptSignal("entry-sender");
    private final long term;
    private final NetworkLink link;
    private final UnconfirmedEntries unconfirmed;
    private final SnapshotCatchUp catchUp;
    private boolean lacksSnapshot;
    private volatile long sentCommitIndex = -1;
    private volatile long extraStepsBack;
    private long entriesSentNanos = System.nanoTime();

    EntrySender(RaftServer.Division server, LeaderState leader, FollowerInfo follower, NetworkLink link) {
        super(server, leader, follower);
        this.link = link;
        this.unconfirmed = new UnconfirmedEntries(link);
        this.catchUp = new SnapshotCatchUp(this, link);
        this.term = server.getInfo().getCurrentTerm();
    }

    /// Returns the index of the last entry that the follower has acknowledged to this sender, together with the
    /// term of this leader.
    TermIndex confirmed() {
        return TermIndex.valueOf(term, getFollower().getMatchIndex());
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
        return signal;
    }

    @Override
    public void run() throws IOException {
        try {
            super.run();
        } finally {
            unconfirmed.clear();
        }
    }

    /// Ratis calls this method before each request. The result is always null, so that Ratis never sends a
    /// snapshot itself. [SnapshotCatchUp] sends the snapshots.
    @Override
    public @Nullable SnapshotInfo shouldInstallSnapshot() {
        lacksSnapshot = !catchUp.sendIfNeeded();
        return null;
    }

    long neededIndex() {
        return catchUp.neededIndex();
    }

    @Override
    public long getWaitTimeMs() {
        return lacksSnapshot || isWindowFull() ? getHeartbeatWaitTimeMs() : super.getWaitTimeMs();
    }

    private boolean isWindowFull() {
        return hasPendingDataRequests() && unconfirmed.isFull();
    }

    @Override
    public boolean hasPendingDataRequests() {
        return super.hasPendingDataRequests()
                || (unconfirmed.isLate(getFollower().getNextIndex()) && RatisInternals.isConnected(this));
    }

    /// Wakes up the sending thread if there is something to send. Ratis calls this method often, including after
    /// each answer from any follower.
    @Override
    public void notifyLogAppender() {
        unconfirmed.confirmed(getFollower().getMatchIndex());
        if (hasSomethingToSend()) {
            signal.signal();
        }
    }

    private boolean hasSomethingToSend() {
        try {
            return shouldSendAppendEntries() || hasUnsentCommit();
        } catch (IllegalStateException closed) {
            // The log has just been closed. The sending thread is woken up, so that the thread notices the closed
            // log and exits.
            return true;
        }
    }

    /// @param areTooMany whether entries must wait because too many requests are in flight
    /// @return null if there is nothing to send
    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean areTooMany)
            throws RaftLogIOException {
        repeatIfUnconfirmed();
        unconfirmed.confirmed(getFollower().getMatchIndex());
        if (!hasPendingDataRequests()) {
            unconfirmed.clear();
        }
        boolean mustWait = areTooMany || lacksSnapshot || isWindowFull();
        boolean hasEntries = hasAppendEntries();
        boolean isNeeded = hasEntries
                ? !mustWait || getHeartbeatWaitTimeMs() <= 0
                : shouldSendAppendEntries() || hasUnsentCommit();
        AppendEntriesRequestProto request =
                isNeeded ? super.newAppendEntriesRequest(callId, mustWait || !hasEntries) : null;
        if (request == null) {
            return null;
        }
        if (request.getEntriesCount() > 0) {
            return withEntries(link.isFar() ? shortened(request) : request);
        }
        sentCommitIndex = request.getLeaderCommit();
        return request;
    }

    private AppendEntriesRequestProto withEntries(AppendEntriesRequestProto request) {
        sentCommitIndex = request.getLeaderCommit();
        entriesSentNanos = System.nanoTime();
        unconfirmed.add(request.getEntriesList().getLast().getIndex(), request.getSerializedSize());
        return link.isFar() && link.takesCompressed() ? CompressedEntries.compress(request) : request;
    }

    /// Shortens the request to about a third of the congestion window. Ratis allows only a few requests in
    /// flight, so much smaller requests could not fill the window.
    private AppendEntriesRequestProto shortened(AppendEntriesRequestProto request) {
        List<LogEntryProto> entries = request.getEntriesList();
        int count = 0;
        for (long left = link.entries().bytes() / 3; left > 0 && count < entries.size(); count++) {
            left -= entries.get(count).getSerializedSize();
        }
        return count == entries.size()
                ? request
                : getLeaderState()
                        .newAppendEntriesRequestProto(
                                getFollower(),
                                entries.subList(0, count),
                                request.hasPreviousLog() ? TermIndex.valueOf(request.getPreviousLog()) : null,
                                request.getServerRequest().getCallId());
    }

    /// Resends the last entry if its acknowledgement was lost with a broken connection. The answer to a heartbeat
    /// acknowledges no entries, so Ratis 3.3 would wait for a later entry. Until then, the follower could not be
    /// made the leader. A new leader would wait forever, as it accepts no entry until its first one is committed.
    private void repeatIfUnconfirmed() {
        long last = getFollower().getNextIndex() - 1;
        if (last > getFollower().getMatchIndex()
                && (last > getRaftLog().getLastCommittedIndex()
                        || last == getFollower().getCommitIndex())
                && !hasAppendEntries()
                && !hasPendingDataRequests()
                && System.nanoTime() - entriesSentNanos > UNCONFIRMED_NANOS) {
            getFollower().setNextIndex(last);
        }
    }

    /// Doubles the steps of the search for the last entry that both logs have. Ratis steps back by one entry, and
    /// after ten steps it pauses for so long that a leader that needs this follower steps down.
    @Override
    protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
        long next = super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
        if (replyNextIndex != requestFirstIndex - 1) {
            return next;
        }
        getFollower().getErrorState().updateErrorCount(false);
        long lowest = Math.max(getFollower().getMatchIndex(), getRaftLog().getStartIndex()) + 1;
        long steps = Math.clamp(next - lowest, 0, extraStepsBack);
        extraStepsBack = 2 * steps + 1;
        return next - steps;
    }

    /// Returns whether the follower has an entry that is committed, but has not been told about the commit yet.
    private boolean hasUnsentCommit() {
        long committed = getRaftLog().getLastCommittedIndex();
        return committed > sentCommitIndex
                && committed > getFollower().getCommitIndex()
                && committed <= getFollower().getMatchIndex()
                && !hasPendingDataRequests();
    }
}
