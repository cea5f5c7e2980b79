package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.ratis.storage.VoteFile;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.ProtoUtils;

/// Ensures that a follower acknowledges log entries only once they are on its disk, because the leader counts an
/// acknowledged entry towards the majority.
///
/// Ratis 3.3 waits only for the entries that a request adds to the in-memory log. If the leader resends entries
/// on a new connection while the first request is still being written, Ratis acknowledges them immediately. In
/// addition, some time passes between the check of the leader's term and the append. In that time, this node may
/// have voted for a new leader that lacks these entries. This node may also have received entries from a new
/// leader, which the old leader's entries would then overwrite.
///
/// This class also applies backpressure. A node that was offline receives the missed entries faster than it
/// applies them, and Ratis keeps unapplied entries in memory. Entries that are already committed are therefore
/// acknowledged only once all earlier entries are applied, or after [#APPLY_MAX].
///
/// This node also sends its vote only after the vote is on disk. Thread-safe.
final class StoredEntries extends ForwardingRaftServer {
    /// The maximum wait for entries to reach the disk. After this time the request fails, and the leader resends
    /// the entries.
    private static final Duration WRITE_MAX = Duration.ofSeconds(10);

    /// The maximum wait for earlier entries to be applied. The wait is shorter than the leader's request timeout,
    /// because the leader would otherwise abandon the request and send more entries.
    private static final Duration APPLY_MAX = Duration.ofMillis(1500);

    private static final Duration POLL_PAUSE = Duration.ofMillis(2);
    private static final Executor WAITING =
            task -> Thread.ofVirtual().name("stored-entries").start(task);

    private final ConfirmedEntries confirmed;
    private final EntrySenders senders;
    private final FullDiskGuard disk;
    private final SnapshotReceiver snapshots = new SnapshotReceiver();
    private volatile boolean isTruncating;

    /// The number of unanswered heartbeats that may advance the commit index.
    private final AtomicInteger committing = new AtomicInteger();

    StoredEntries(RaftServer server, ConfirmedEntries confirmed, EntrySenders senders, FullDiskGuard disk) {
        super(server);
        this.confirmed = confirmed;
        this.senders = senders;
        this.disk = disk;
    }

    @Override
    public synchronized InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto part) throws IOException {
        enterTerm(part.getServerRequest(), part.getLeaderTerm());
        disk.requireRoom(part);
        InstallSnapshotReplyProto reply = snapshots.receive(part, division(part.getServerRequest()));
        if (reply.getResult() != InstallSnapshotResult.NOT_LEADER) {
            heard(part.getServerRequest());
        }
        return reply;
    }

    /// Answers a vote request, and makes a granted vote durable (see [VoteFile#sync]).
    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        RaftServer.Division division = division(request.getServerRequest());
        confirmed.requireWhole(request, division);
        disk.prepareVote();
        RequestVoteReplyProto reply = LearnersTimer.voting(division, () -> server.requestVote(request));
        RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
        RequestVoteReplyProto.Builder answer = reply.toBuilder();
        if (reply.getServerReply().getSuccess() || voteIfPromoted(request, candidate, division)) {
            VoteFile.sync(division);
            answer.getServerReplyBuilder().setSuccess(true);
        }
        // Ratis also tells a candidate to shut down if that node has only missed its demotion to a reader.
        return (RaftMembers.isIn(candidate, division.getRaftConf()) ? answer.clearShouldShutdown() : answer).build();
    }

    /// Refuses to take over the leadership on a full disk, because the cluster could then commit nothing.
    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        disk.requireRoomForEntries(0);
        return server.startLeaderElection(request);
    }

    /// Ratis refuses a candidate whose promotion this node has missed, although the election may need this vote.
    private static boolean voteIfPromoted(RequestVoteRequestProto request, RaftPeerId candidate, Division division) {
        synchronized (division) {
            long term = request.getCandidateTerm();
            boolean isGranted = !RaftMembers.is(RaftPeerRole.FOLLOWER, candidate, division.getRaftConf())
                    && !division.getInfo().isListener()
                    && division.getInfo().getLeaderId() == null
                    && (request.getPreVote() || term > division.getInfo().getCurrentTerm())
                    && LostEntries.lastEntry(division).compareTo(TermIndex.valueOf(request.getCandidateLastEntry()))
                            < 0;
            if (isGranted && !request.getPreVote()) {
                RatisInternals.grantVote(division, candidate, term);
            }
            return isGranted;
        }
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return IOUtils.getFromFuture(appendEntriesAsync(request), () -> "the log entries");
    }

    @Override
    public CompletableFuture<AppendEntriesReplyProto> appendEntriesAsync(AppendEntriesRequestProto received)
            throws IOException {
        AppendEntriesRequestProto request = CompressedEntries.expand(received, server);
        return answered(request).thenApply(reply -> {
            if (reply.getResult() != AppendResult.NOT_LEADER) {
                heard(request.getServerRequest());
            }
            if (reply.getResult() == AppendResult.INCONSISTENCY) {
                confirmed.refused(request, division(request.getServerRequest()));
            } else if (reply.getResult() == AppendResult.SUCCESS && request.getEntriesCount() > 0) {
                makeTermDurable(request);
                if (request.getEntriesList().stream().anyMatch(LogEntryProto::hasConfigurationEntry)) {
                    FailPoint.MEMBERS_ACKNOWLEDGING.pass();
                }
            }
            return reply;
        });
    }

    private void heard(RaftRpcRequestProto fromLeader) {
        new AdaptiveElectionTimeout(division(fromLeader), senders)
                .heardFrom(RaftPeerId.valueOf(fromLeader.getRequestorId()));
    }

    private void makeTermDurable(AppendEntriesRequestProto request) {
        try {
            confirmed.makeTermDurable(request.getLeaderTerm(), division(request.getServerRequest()));
        } catch (IOException failed) {
            throw new CompletionException(failed);
        }
    }

    private CompletableFuture<AppendEntriesReplyProto> answered(AppendEntriesRequestProto request) throws IOException {
        if (request.getLeaderTerm()
                > division(request.getServerRequest()).getInfo().getCurrentTerm()) {
            disk.prepareVote();
        }
        if (request.getEntriesCount() == 0) {
            return heartbeat(request);
        }
        enterTerm(request.getServerRequest(), request.getLeaderTerm());
        disk.requireRoomForEntries(request.getSerializedSize());
        return appendInTurn(request).thenCompose(reply -> {
            dropFromMemory(request);
            if (reply.getResult() != AppendResult.SUCCESS || (isStored(request, reply) && !isFarAhead(request))) {
                return CompletableFuture.completedFuture(reply);
            }
            return CompletableFuture.supplyAsync(() -> onceStored(request, reply), WAITING);
        });
    }

    /// Counts the heartbeat before it reads `isTruncating`, so that no truncation can begin unnoticed.
    private CompletableFuture<AppendEntriesReplyProto> heartbeat(AppendEntriesRequestProto request) throws IOException {
        committing.incrementAndGet();
        if (isTruncating) {
            committing.decrementAndGet();
            return server.appendEntriesAsync(withoutCommit(request));
        }
        try {
            return server.appendEntriesAsync(request).whenComplete((_, _) -> committing.decrementAndGet());
        } catch (IOException | RuntimeException refused) {
            committing.decrementAndGet();
            throw refused;
        }
    }

    /// A replaced leader appends entries until it learns the new term, so it must learn it before its log is examined.
    private void enterTerm(RaftRpcRequestProto fromLeader, long term) throws IOException {
        if (term > division(fromLeader).getInfo().getCurrentTerm()) {
            var _ = server.appendEntries(AppendEntriesRequestProto.newBuilder()
                    .setServerRequest(fromLeader)
                    .setLeaderTerm(term)
                    .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                    .setInitializing(true)
                    .build());
        }
    }

    /// Ratis keeps each entry in memory until it is applied, although it could read the entry from the log. The
    /// heap would fill up if small files arrive faster than the node can write them to the folder.
    private void dropFromMemory(AppendEntriesRequestProto request) {
        Division division = division(request.getServerRequest());
        request.getEntriesList().forEach(entry -> RatisInternals.dropTransaction(division, TermIndex.valueOf(entry)));
    }

    /// Appends the entries of a request to the log. Only one request is processed at a time. Returns once the
    /// entries are in the in-memory log.
    private synchronized CompletableFuture<AppendEntriesReplyProto> appendInTurn(AppendEntriesRequestProto request)
            throws IOException {
        RaftServer.Division division = division(request.getServerRequest());
        LearnersTimer.end(division);
        TermIndex last = TermIndex.valueOf(request.getEntriesList().getLast());
        boolean isBeforeMembers = division.getRaftConf().getLogEntryIndex() > last.getIndex();
        RaftLog log = division.getRaftLog();
        boolean endsAtCommit = log.getLastCommittedIndex() == last.getIndex();
        if ((isBeforeMembers || endsAtCommit) && last.equals(log.getTermIndex(last.getIndex()))) {
            return confirmAgain(request, last);
        }
        return replacesEntries(request, log) ? truncateAndAppend(request, division) : append(request, division);
    }

    private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request, Division division)
            throws IOException {
        CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
        LearnersTimer.followDemotion(division);
        return reply;
    }

    /// Until the files are truncated, Ratis takes the replaced entries on the disk for the new ones, and cannot
    /// read the shortened segment. Nothing is therefore acknowledged, committed or applied in that time.
    private CompletableFuture<AppendEntriesReplyProto> truncateAndAppend(
            AppendEntriesRequestProto request, Division division) throws IOException {
        isTruncating = true;
        try {
            if (!Polling.every(POLL_PAUSE).atMost(WRITE_MAX).until(() -> committing.get() == 0)) {
                throw new IOException("an earlier heartbeat was not answered within " + WRITE_MAX);
            }
            Polling.every(POLL_PAUSE)
                    .atMost(WRITE_MAX)
                    .until(() -> division.getInfo().getLastAppliedIndex()
                            >= division.getRaftLog().getLastCommittedIndex());
            CompletableFuture<AppendEntriesReplyProto> reply = append(withoutCommit(request), division);
            // The truncation has made Ratis forget the member lists in the request, too.
            var _ = append(withoutCommit(request), division);
            // A log that closes never completes its queued writes.
            Polling.every(POLL_PAUSE)
                    .until(() -> reply.isDone() || !division.getInfo().isAlive());
            return reply;
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the node is stopping");
        } finally {
            isTruncating = false;
        }
    }

    private static AppendEntriesRequestProto withoutCommit(AppendEntriesRequestProto request) {
        return request.toBuilder().setLeaderCommit(-1).build();
    }

    private static boolean replacesEntries(AppendEntriesRequestProto request, RaftLog log) {
        long nextIndex = log.getNextIndex();
        return request.getEntriesList().stream()
                .takeWhile(entry -> entry.getIndex() < nextIndex)
                .anyMatch(entry -> !log.contains(TermIndex.valueOf(entry)));
    }

    /// Answers an append request whose entries are all in the log already, by passing it to Ratis as a heartbeat.
    /// Ratis 3.3 would reject committed entries instead of acknowledging them. For other entries, it would forget
    /// every membership change that follows the first of them, although those changes remain in the log.
    private CompletableFuture<AppendEntriesReplyProto> confirmAgain(AppendEntriesRequestProto request, TermIndex last)
            throws IOException {
        AppendEntriesRequestProto heartbeat = request.toBuilder()
                .clearEntries()
                .setPreviousLog(last.toProto())
                .build();
        return server.appendEntriesAsync(heartbeat).thenApply(reply -> {
            AppendEntriesReplyProto.Builder answer = reply.toBuilder().setIsHearbeat(false);
            return reply.getResult() == AppendResult.SUCCESS
                    ? answer.setMatchIndex(last.getIndex())
                            .setNextIndex(last.getIndex() + 1)
                            .build()
                    : answer.build();
        });
    }

    private AppendEntriesReplyProto onceStored(AppendEntriesRequestProto request, AppendEntriesReplyProto reply) {
        long started = System.nanoTime();
        Polling polling = Polling.every(POLL_PAUSE);
        try {
            if (!polling.atMost(WRITE_MAX).until(() -> isStored(request, reply))) {
                throw new CompletionException(
                        new IOException("the log entries were not written to disk within " + WRITE_MAX));
            }
            polling.atMost(APPLY_MAX.minusNanos(System.nanoTime() - started)).until(() -> !isFarAhead(request));
            return reply;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new CompletionException(interrupted);
        }
    }

    /// Returns whether this node lags so far behind that the acknowledgement should be delayed. This is the case
    /// if the entries of the request are already committed, and this node has not applied all earlier entries
    /// yet.
    private boolean isFarAhead(AppendEntriesRequestProto request) {
        return request.getLeaderCommit()
                        >= request.getEntries(request.getEntriesCount() - 1).getIndex()
                && division(request.getServerRequest()).getInfo().getLastAppliedIndex()
                        < request.getEntries(0).getIndex() - 1;
    }

    private RaftServer.Division division(RaftRpcRequestProto request) {
        try {
            return server.getDivision(ProtoUtils.toRaftGroupId(request.getRaftGroupId()));
        } catch (IOException failed) {
            throw new CompletionException(failed);
        }
    }

    /// @throws CompletionException if the leader's term has ended
    private boolean isStored(AppendEntriesRequestProto request, AppendEntriesReplyProto reply) {
        RaftServer.Division division = division(request.getServerRequest());
        boolean isStored = division.getRaftLog().getFlushIndex() >= reply.getMatchIndex();
        if (division.getInfo().getCurrentTerm() != request.getLeaderTerm()) {
            throw new CompletionException(new IOException("Raft term " + request.getLeaderTerm() + " has ended"));
        }
        return isStored;
    }
}
