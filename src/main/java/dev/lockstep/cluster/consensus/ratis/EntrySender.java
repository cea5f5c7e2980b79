package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.link.PeerLine;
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

/// Sends the leader's entries to one follower, and each new commit index once and without delay. Ratis sends a
/// commit index with the next entry, or with a heartbeat up to a quarter of a second later. Its own remedy is a
/// log entry for every commit, which costs another fsync.
///
/// While entries are under way, only the regular heartbeats are sent besides them, because Ratis adds no commit
/// index to a message that overtakes entries.
///
/// A far follower gets entries compressed, and only as many at a time as the window of its line allows.
final class EntrySender extends GrpcLogAppender {
    /// Longer than it takes to note a confirmation that has just arrived.
    private static final long UNCONFIRMED_NANOS = Duration.ofSeconds(1).toNanos();

    private final AwaitForSignal signal = new KeptSignal("entry-sender", 0);
    private final long term;
    private final PeerLine line;
    private final UnconfirmedEntries unconfirmed;
    private final SenderDeadlines deadlines;
    private final SnapshotCatchUp catchUp;
    private boolean lacksSnapshot;
    private volatile long sentCommitIndex = -1;
    private long entriesSentNanos = System.nanoTime();

    EntrySender(RaftServer.Division server, LeaderState leader, FollowerInfo follower, PeerLine line) {
        super(server, leader, follower);
        this.line = line;
        this.unconfirmed = new UnconfirmedEntries(line.entries());
        this.deadlines = new SenderDeadlines(this, line);
        this.catchUp = new SnapshotCatchUp(this, line);
        this.term = server.getInfo().getCurrentTerm();
    }

    /// The last entry that the follower has confirmed to this sender: its index, and the term of this leader.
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

    /// Ratis calls this before each request. It gets no snapshot to send, because [SnapshotCatchUp] does that.
    @Override
    public @Nullable SnapshotInfo shouldInstallSnapshot() {
        lacksSnapshot = !catchUp.sendIfNeeded();
        return null;
    }

    /// See [SnapshotCatchUp#neededIndex].
    long neededIndex() {
        return catchUp.neededIndex();
    }

    @Override
    public long getWaitTimeMs() {
        return lacksSnapshot || isWindowFull() ? getHeartbeatWaitTimeMs() : super.getWaitTimeMs();
    }

    private boolean isWindowFull() {
        return line.isFar() && hasPendingDataRequests() && !line.entries().hasRoom();
    }

    /// Ratis also calls this after each answer of any follower.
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
            // The log was just closed; the sending thread detects that and ends.
            return true;
        }
    }

    /// @param areTooMany whether entries must wait because too many requests are under way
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
            return withEntries(line.isFar() ? shortened(request) : request);
        }
        sentCommitIndex = request.getLeaderCommit();
        deadlines.allowEntries(0);
        return request;
    }

    private AppendEntriesRequestProto withEntries(AppendEntriesRequestProto request) {
        sentCommitIndex = request.getLeaderCommit();
        entriesSentNanos = System.nanoTime();
        deadlines.allowEntries(
                unconfirmed.add(request.getEntriesList().getLast().getIndex(), request.getSerializedSize()));
        return line.isFar() && line.takesCompressed() ? CompressedEntries.compress(request) : request;
    }

    /// With the entries that make a third of the window, so that the requests that Ratis allows can fill it.
    private AppendEntriesRequestProto shortened(AppendEntriesRequestProto request) {
        List<LogEntryProto> entries = request.getEntriesList();
        int count = 0;
        for (long left = line.entries().bytes() / 3; left > 0 && count < entries.size(); count++) {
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

    /// If a connection ends with the confirmation of the last entries, Ratis 3.3.0 waits for that of the next one:
    /// the answer to a heartbeat confirms nothing. A new leader takes no entry before its first one is committed,
    /// so it would wait for ever.
    private void repeatIfUnconfirmed() {
        long last = getFollower().getNextIndex() - 1;
        if (last > getFollower().getMatchIndex()
                && last > getRaftLog().getLastCommittedIndex()
                && !hasAppendEntries()
                && !hasPendingDataRequests()
                && System.nanoTime() - entriesSentNanos > UNCONFIRMED_NANOS) {
            getFollower().setNextIndex(last);
        }
    }

    /// Whether the follower has a committed entry and has not been sent its commit index.
    private boolean hasUnsentCommit() {
        long committed = getRaftLog().getLastCommittedIndex();
        return committed > sentCommitIndex
                && committed > getFollower().getCommitIndex()
                && committed <= getFollower().getMatchIndex()
                && !hasPendingDataRequests();
    }
}
