package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.ratis.snapshot.OverlappingLog;
import dev.lockstep.cluster.consensus.ratis.snapshot.ReceivedParts;
import dev.lockstep.cluster.consensus.ratis.storage.MembersFile;
import dev.lockstep.cluster.consensus.ratis.storage.UnappliedEntries;
import dev.lockstep.cluster.consensus.ratis.storage.VoteFile;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// Ensures that a follower acknowledges log entries only once they are on its disk, because the leader counts an
/// acknowledged entry towards the majority.
///
/// Ratis 3.3.0 waits only for the entries that a request adds to the in-memory log. If the leader resends entries
/// on a new connection while the first request is still being written, Ratis acknowledges them immediately. In
/// addition, some time passes between the check of the leader's term and the append. In that time, this node may
/// have voted for a new leader that lacks these entries. This node may also have received entries from a new
/// leader, which the old leader's entries would then overwrite.
///
/// This class also applies backpressure. A node that was offline receives the missed entries faster than it
/// applies them, and Ratis keeps unapplied entries in memory. Entries that are already committed are therefore
/// acknowledged only once all earlier entries are applied, or after [#APPLY_MAX].
///
/// Likewise, this node sends its vote only after the vote is on disk.
///
/// Thread-safe.
final class StoredEntries {
    /// The maximum wait for entries to reach the disk. After this time the request fails, and the leader resends
    /// the entries.
    private static final Duration WRITE_MAX = Duration.ofSeconds(10);

    /// The maximum wait for earlier entries to be applied. The wait is shorter than the leader's request timeout,
    /// because the leader would otherwise abandon the request and send more entries.
    private static final Duration APPLY_MAX = Duration.ofMillis(1500);

    private static final Duration POLL_PAUSE = Duration.ofMillis(2);
    private static final Executor WAITING =
            task -> Thread.ofVirtual().name("stored-entries").start(task);

    private final RaftServer server;
    private final ConfirmedEntries confirmed;
    private volatile @Nullable UnappliedEntries unapplied;

    private StoredEntries(RaftServer server, ConfirmedEntries confirmed) {
        this.server = server;
        this.confirmed = confirmed;
    }

    /// Wraps the Ratis server, so that the server sends acknowledgements and votes only once they are backed by
    /// data on disk.
    static RaftServer confirmedBy(RaftServer server, ConfirmedEntries confirmed) {
        StoredEntries entries = new StoredEntries(server, confirmed);
        return (RaftServer) Proxy.newProxyInstance(
                RaftServer.class.getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (_, method, arguments) -> switch (method.getName()) {
                    case "appendEntriesAsync" ->
                        entries.append(CompressedEntries.expand((AppendEntriesRequestProto) arguments[0], server));
                    case "requestVote" -> entries.vote((RequestVoteRequestProto) arguments[0]);
                    case "installSnapshot" -> entries.receive((InstallSnapshotRequestProto) arguments[0]);
                    default -> entries.call(method, arguments);
                });
    }

    private Object call(Method method, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(server, arguments);
        } catch (InvocationTargetException failed) {
            throw failed.getTargetException();
        }
    }

    private synchronized InstallSnapshotReplyProto receive(InstallSnapshotRequestProto part) throws IOException {
        RaftServer.Division division = division(part.getServerRequest());
        OverlappingLog.resolve(part, division);
        InstallSnapshotReplyProto reply = server.installSnapshot(withoutKnownMembers(part, division));
        if (part.getSnapshotChunk().getRequestIndex() == 0 && reply.getResult() == InstallSnapshotResult.SUCCESS) {
            ReceivedParts.removeAllBut(
                    division.getRaftStorage(), part.getSnapshotChunk().getRequestId());
        }
        return reply;
    }

    /// Removes the member list from a snapshot part if this node already has that list. For each part that
    /// contains a member list, Ratis 3.3.0 removes its own list and then sets it again, without a lock. An
    /// election that begins between these two actions uses an earlier list. If this node is not a voter in the
    /// earlier list, Ratis stops the log.
    private static InstallSnapshotRequestProto withoutKnownMembers(
            InstallSnapshotRequestProto part, RaftServer.Division division) throws IOException {
        if (!part.hasLastRaftConfigurationLogEntryProto()) {
            return part;
        }
        LogEntryProto members = part.getLastRaftConfigurationLogEntryProto();
        boolean isKnown = division.getRaftConf().equals(LogProtoUtils.toRaftConfiguration(members))
                && MembersFile.of(division).isStored(members.getIndex());
        return isKnown
                ? part.toBuilder().clearLastRaftConfigurationLogEntryProto().build()
                : part;
    }

    /// Answers a vote request, and makes a granted vote durable. Ratis renames the vote file into place, but the
    /// rename is durable only after an fsync of the directory.
    private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
        RaftServer.Division division = division(request.getServerRequest());
        confirmed.requireWhole(request, division);
        RequestVoteReplyProto reply = server.requestVote(request);
        if (reply.getServerReply().getSuccess()) {
            VoteFile.sync(division);
        }
        return reply;
    }

    private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request) throws IOException {
        return answered(request).thenApply(reply -> {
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

    private void makeTermDurable(AppendEntriesRequestProto request) {
        try {
            confirmed.makeTermDurable(request.getLeaderTerm(), division(request.getServerRequest()));
        } catch (IOException failed) {
            throw new CompletionException(failed);
        }
    }

    private CompletableFuture<AppendEntriesReplyProto> answered(AppendEntriesRequestProto request) throws IOException {
        if (request.getEntriesCount() == 0) {
            return server.appendEntriesAsync(request);
        }
        return appendInTurn(request).thenCompose(reply -> {
            unapplied(request).dropFromMemory(request.getEntriesList());
            if (reply.getResult() != AppendResult.SUCCESS || (isStored(request, reply) && !isFarAhead(request))) {
                return CompletableFuture.completedFuture(reply);
            }
            return CompletableFuture.supplyAsync(() -> onceStored(request, reply), WAITING);
        });
    }

    private UnappliedEntries unapplied(AppendEntriesRequestProto request) {
        UnappliedEntries known = unapplied;
        if (known == null) {
            known = new UnappliedEntries(division(request.getServerRequest()));
            unapplied = known;
        }
        return known;
    }

    /// Appends the entries of a request to the log. Only one request is processed at a time. Returns once the
    /// entries are in the in-memory log.
    private synchronized CompletableFuture<AppendEntriesReplyProto> appendInTurn(AppendEntriesRequestProto request)
            throws IOException {
        RaftServer.Division division = division(request.getServerRequest());
        LearnersTimer.end(division);
        TermIndex last = TermIndex.valueOf(request.getEntriesList().getLast());
        boolean isBeforeMembers = division.getRaftConf().getLogEntryIndex() > last.getIndex();
        if (isBeforeMembers && last.equals(division.getRaftLog().getTermIndex(last.getIndex()))) {
            return confirmAgain(request, last);
        }
        CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
        LearnersTimer.followDemotion(division);
        return reply;
    }

    /// Answers an append request whose entries are all in the log already. The request is passed to Ratis as a
    /// heartbeat, without the entries. If Ratis 3.3.0 received the entries again, it would forget every
    /// membership change that follows the first of them, although those changes remain in the log.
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
