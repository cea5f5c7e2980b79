package dev.lockstep.cluster.consensus.ratis.snapshot;

import dev.lockstep.base.periodic.Futures;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/// Prepares a follower for a snapshot that ends inside the follower's log. This happens after a key rotation,
/// because the node keeps its log, and the leader sends a snapshot to every new member.
///
/// Ratis 3.3 assumes that a snapshot is ahead of the log. It moves the position of its log writer back to the
/// snapshot but keeps the later entries, so the next write stops the log. This class handles the two cases in
/// section 7 of the Raft paper:
///
/// - If the log has the snapshot's last entry, all entries up to it are committed. Once the follower knows that,
///   Ratis declines the snapshot, and the follower applies its own log.
/// - If the log has a different entry at that index, neither that entry nor a later one can ever be committed.
///   They are removed, and Ratis replaces the rest of the log with the snapshot.
public final class OverlappingLog {
    private static final Duration WRITE_MAX = Duration.ofSeconds(10);

    private OverlappingLog() {}

    /// Call this before Ratis gets a part of a snapshot. No entries may be appended until Ratis has handled it.
    ///
    /// @throws IOException if the log is still being written. The leader then sends the snapshot again
    public static void resolve(InstallSnapshotRequestProto part, RaftServer.Division follower) throws IOException {
        RaftLog log = follower.getRaftLog();
        TermIndex last = TermIndex.valueOf(part.getSnapshotChunk().getTermIndex());
        TermIndex own = log.getTermIndex(last.getIndex());
        if (own == null || log.getLastCommittedIndex() >= last.getIndex()) {
            return;
        }
        AppendEntriesReplyProto reply = await(follower.getRaftServer().appendEntriesAsync(heartbeat(part, last)));
        if (reply.getResult() == AppendResult.NOT_LEADER) {
            // Ratis refuses the snapshot for the same reason.
            return;
        }
        if (!own.equals(last)) {
            var _ = await(log.truncate(last.getIndex()));
        } else if (log.getLastCommittedIndex() < last.getIndex()) {
            throw new IOException("the log entries that the snapshot covers are still being written");
        }
    }

    /// Returns a heartbeat with the facts that the snapshot implies: its sender is the leader, and its last entry
    /// is committed. The flag `initializing` keeps a joining node from starting its election timer.
    private static AppendEntriesRequestProto heartbeat(InstallSnapshotRequestProto part, TermIndex last) {
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(part.getServerRequest())
                .setLeaderTerm(part.getLeaderTerm())
                .setPreviousLog(last.toProto())
                .setLeaderCommit(last.getIndex())
                .setInitializing(true)
                .build();
    }

    private static <T> T await(CompletableFuture<T> step) throws IOException {
        try {
            return Futures.await(step, WRITE_MAX);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the node is stopping");
        }
    }
}
