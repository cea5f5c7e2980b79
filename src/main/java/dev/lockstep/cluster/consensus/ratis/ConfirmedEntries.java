package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.ratis.storage.LogEnds;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.ratis.storage.VoteFile;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects that this node's state directory was rolled back to an older state, for example from a virtual machine
/// image or a backup. Such a node has lost log entries that it had already acknowledged, and has to receive them
/// again. Until the entries have arrived, the node does not become the leader, and does not vote for a candidate
/// that may lack them.
///
/// *Detection.* The leader knows which entries are on each member's disk. All members store this information (see
/// [LogEnds]), so the node can ask any member. A node writes a term to its disk before it acknowledges entries in
/// that term, and within a term its log only grows. Two answers therefore prove a rollback: the node once
/// acknowledged an index beyond its log in its current term, or it acknowledged an entry in a newer term. The
/// node asks all members when it starts, and then every second until it has a leader.
///
/// *Safety.* A committed entry is on a majority of the disks. If one of these disks is rolled back, the entry is
/// still in the log of another member. The node votes only for candidates whose log reaches as far as the logs of
/// the members that answered (see [LostEntries]). The node cannot learn of entries that exist only on unreachable
/// members, but that case requires two simultaneous failures.
///
/// *Liveness.* The node waits only for entries that the answering member has in its log. The node therefore votes
/// for that member, which matters in a cluster of two servers. If that member fails before it is elected, the
/// node gives up after ten minutes. After a power loss on all members, no member waits, because each disk still
/// has all the entries that its node acknowledged.
///
/// Thread-safe.
final class ConfirmedEntries {
    static final String LOG_END = PeerPort.LOG_CALLS + "end";
    static final String LOG_ENDS = PeerPort.LOG_CALLS + "ends";
    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(ConfirmedEntries.class);

    private final Member self;
    private final PeerPort port;
    private final EntrySenders senders;
    private final LogEnds ends;
    private final LostEntries lost;
    private final AtomicLong askedNanos = new AtomicLong(System.nanoTime() - TIMEOUT.toNanos());
    private volatile boolean hasHeardLeader;
    private volatile long durableTerm = -1;

    /// The end of this node's log.
    ///
    /// @param term the newest term that this node knows
    /// @param lastIndex the last index in the log or in its snapshots
    /// @param appliedIndex the applied index of the state machine. All entries up to this index are committed
    record End(long term, long lastIndex, long appliedIndex) {
        static End of(RaftServer.Division division) {
            RaftLog log = division.getRaftLog();
            // The index is read before the term. Raft raises the term before it truncates the log, so a shortened
            // log is never paired with the old term.
            long lastIndex = Math.max(log.getNextIndex() - 1, log.getLastCommittedIndex());
            DivisionInfo info = division.getInfo();
            return new End(info.getCurrentTerm(), lastIndex, info.getLastAppliedIndex());
        }
    }

    ConfirmedEntries(Member self, PeerPort port, EntrySenders senders, LogEnds ends, LostEntries lost) {
        this.self = self;
        this.port = port;
        this.senders = senders;
        this.ends = ends;
        this.lost = lost;
    }

    // --- on the node that may have been rolled back ---

    /// Asks all other members which log entries this node has acknowledged in the past. The future completes
    /// within [#TIMEOUT], or within twice that time if entries are missing.
    ///
    /// @param own supplies the end of this node's log. The supplier is called again after each answer, because a
    ///     leader may have sent the missing entries in the meantime
    /// @return a future with true if this node has lost log entries that it had acknowledged
    CompletableFuture<Boolean> isLogOlder(List<Member> members, Supplier<End> own) {
        List<CompletableFuture<Boolean>> answers = members.stream()
                .filter(member -> !member.node().equals(self.node()))
                .map(member -> isLogOlder(member, own))
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .thenApply(_ -> answers.stream().anyMatch(CompletableFuture::join));
    }

    private CompletableFuture<Boolean> isLogOlder(Member member, Supplier<End> own) {
        return call(member, new End(own.get().term(), Long.MAX_VALUE, -1))
                .thenCompose(answer -> {
                    End end = own.get();
                    long index = answer.getLong();

                    TermIndex confirmed = TermIndex.valueOf(answer.getLong(), index);
                    if (confirmed.compareTo(TermIndex.valueOf(end.term(), end.lastIndex())) <= 0) {
                        return CompletableFuture.completedFuture(false);
                    }
                    long neededIndex = answer.getLong();
                    lost.add(TermIndex.valueOf(answer.getLong(), neededIndex));
                    return call(member, end).handle((_, _) -> true);
                })
                .exceptionally(_ -> false);
    }

    private CompletableFuture<ByteBuffer> call(Member member, End end) {
        Bytes question = Messages.encode(Wire.LogEnd.newBuilder()
                .setMember(MemberCodec.encode(self))
                .setLastIndex(end.lastIndex())
                .setAppliedIndex(end.appliedIndex())
                .setTerm(end.term())
                .build());
        return port.call(Target.of(member), LOG_END, question, TIMEOUT).thenApply(Bytes::buffer);
    }

    /// Called when this node rejects an append request because its log lacks the preceding entry. Asks the leader
    /// whether this node has lost acknowledged entries. The rejection alone does not prove such a loss, because a
    /// new leader also sends such requests to find the end of this node's log.
    void refused(AppendEntriesRequestProto request, RaftServer.Division division) {
        RaftPeer leader = division.getRaftConf()
                .getPeer(RaftPeerId.valueOf(request.getServerRequest().getRequestorId()));
        long now = System.nanoTime();
        long before = askedNanos.get();
        if (leader != null
                && request.getPreviousLog().getIndex() > End.of(division).lastIndex()
                && now - before > TIMEOUT.toNanos()
                && askedNanos.compareAndSet(before, now)) {
            ask(List.of(port.whereNow(leader)), division);
        }
    }

    private void ask(List<Member> members, RaftServer.Division division) {
        var _ = isLogOlder(members, () -> End.of(division)).thenAccept(_ -> lost.holdBack(division));
    }

    /// Refuses to vote for a candidate if this node has lost acknowledged log entries and the candidate may lack
    /// them, too.
    ///
    /// @throws IOException if the candidate is refused
    void requireWhole(RequestVoteRequestProto candidate, RaftServer.Division division) throws IOException {
        lost.requireIn(TermIndex.valueOf(candidate.getCandidateLastEntry()), division);
    }

    /// Makes the term durable. Called before this node acknowledges entries of that term.
    void makeTermDurable(long term, RaftServer.Division division) throws IOException {
        if (term > durableTerm) {
            VoteFile.sync(division);
            durableTerm = term;
        }
    }

    // --- on the members that remember the acknowledged entries ---

    /// Writes the last known log index of each member to disk (see [LogEnds]). The leader also sends these
    /// indexes to the other voters. Called once per second.
    void remember(RaftServer.Division division) {
        lost.settle(division);
        DivisionInfo info = division.getInfo();
        List<Member> voters = division.getRaftConf().getAllPeers().stream()
                .map(port::whereNow)
                .toList();
        hasHeardLeader |= info.getLeaderId() != null;
        if (!hasHeardLeader) {
            ask(voters, division);
        }
        try {
            learn(division);
            if (ends.store() && info.isLeader()) {
                Bytes told = ends.encode();
                for (Member member : voters) {
                    if (!member.store().equals(self.store())) {
                        var _ = port.call(Target.of(member), LOG_ENDS, told, TIMEOUT);
                    }
                }
            }
        } catch (IOException failed) {
            log.atDebug()
                    .addKeyValue("cause", Causes.message(failed))
                    .log("could not save the members' last confirmed log indexes");
        }
    }

    private void learn(RaftServer.Division division) throws IOException {
        DivisionInfo info = division.getInfo();
        long term = info.getCurrentTerm();
        long flushed = division.getRaftLog().getFlushIndex();
        if (info.isLeader() && info.getCurrentTerm() == term) {
            makeTermDurable(term, division);
            ends.learn(division.getId(), TermIndex.valueOf(term, flushed));
        }
        senders.stream().forEach(sender -> ends.learn(sender.getFollowerId(), sender.confirmed()));
        ends.keepOnly(RaftMembers.all(division.getRaftConf()));
    }

    /// Receives from the leader how far each member's log reaches, and records this in [LogEnds].
    Bytes told(Bytes request) {
        ends.learn(request);
        return Bytes.EMPTY;
    }

    /// Tells a member which log entries that member has acknowledged in the past (see [Wire.LogEnd]). If the
    /// member has lost entries, the leader also lowers the log index that it has recorded for the member.
    /// Otherwise, Ratis would never resend those entries.
    Bytes answer(Bytes request, RaftServer.Division division) throws IOException {
        Wire.LogEnd end = Messages.decode(Wire.LogEnd.parser(), request);
        RaftPeerId asking = RaftMembers.peerId(MemberCodec.decode(end.getMember()));
        DivisionInfo info = division.getInfo();
        if (info.getCurrentRole() == RaftPeerRole.LISTENER) {
            throw new IOException("the called node does not vote");
        }
        learn(division);
        senders.running(asking).ifPresent(sender -> correct(sender.getFollower(), end));

        TermIndex confirmed = ends.of(asking);
        // The answer names a log entry, and the asking node will vote only for candidates that have this
        // entry. The leader names the last entry that the asking node acknowledged. Any other member may lack
        // that entry, so it names its own last entry and can still get the vote.
        TermIndex known = info.isLeader() ? division.getRaftLog().getTermIndex(confirmed.getIndex()) : null;
        TermIndex needed = known == null ? LostEntries.lastEntry(division) : known;
        return Bytes.wrap(ByteBuffer.allocate(4 * Long.BYTES)
                .putLong(confirmed.getIndex())
                .putLong(confirmed.getTerm())
                .putLong(needed.getIndex())
                .putLong(needed.getTerm())
                .array());
    }

    /// If the follower has lost entries, lowers the last acknowledged index (match index) that the leader has
    /// recorded for that follower.
    private static void correct(FollowerInfo follower, Wire.LogEnd end) {
        long confirmed = follower.getMatchIndex();
        if (confirmed > end.getLastIndex()) {
            log.atWarn()
                    .addKeyValue("peer", end.getMember().getNode())
                    .addKeyValue("lastIndex", end.getLastIndex())
                    .addKeyValue("confirmedIndex", confirmed)
                    .log("the state directory of a peer was restored to an older state; sending the missing log"
                            + " entries");
            follower.setSnapshotIndex(end.getAppliedIndex());
        }
    }
}
