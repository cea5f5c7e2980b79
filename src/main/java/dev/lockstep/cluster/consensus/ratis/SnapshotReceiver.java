package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.ratis.snapshot.OverlappingLog;
import dev.lockstep.cluster.consensus.ratis.snapshot.ReceivedParts;
import dev.lockstep.cluster.consensus.ratis.storage.MembersFile;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;

/// Passes the parts of a snapshot from the leader to Ratis, with the precautions that Ratis 3.3 needs. No
/// entries may be appended meanwhile, and only one thread may use it at a time.
final class SnapshotReceiver {
    private static final Polling WRITES = Polling.every(Duration.ofMillis(2)).atMost(Duration.ofSeconds(10));

    /// The transfer and the number of the part that may follow.
    private String expected = "";

    /// @throws IOException if the part cannot be stored now. The leader then sends the snapshot again
    InstallSnapshotReplyProto receive(InstallSnapshotRequestProto part, RaftServer.Division division)
            throws IOException {
        String transfer = part.getSnapshotChunk().getRequestId();
        int number = part.getSnapshotChunk().getRequestIndex();
        if (number > 0 && !expected.equals(transfer + "/" + number)) {
            // Ratis refuses such a part, too, but its election timer then never fires again.
            throw new IOException("part " + number + " of a snapshot has arrived out of order");
        }
        expected = "";
        InstallSnapshotReplyProto reply = install(part, division);
        if (reply.getResult() != InstallSnapshotResult.NOT_LEADER) {
            expected = transfer + "/" + (number + 1);
        }
        if (number == 0 && reply.getResult() == InstallSnapshotResult.SUCCESS) {
            ReceivedParts.removeAllBut(division.getRaftStorage(), transfer);
        }
        LearnersTimer.followDemotion(division);
        return reply;
    }

    private static InstallSnapshotReplyProto install(InstallSnapshotRequestProto part, RaftServer.Division division)
            throws IOException {
        CatalogStateMachine machine = (CatalogStateMachine) division.getStateMachine();
        machine.holdCompaction(true);
        try {
            awaitWrites(division.getRaftLog());
            OverlappingLog.resolve(part, division);
            InstallSnapshotRequestProto.Builder passed = part.toBuilder();
            if (!hasNewMembers(part, division)) {
                passed.clearLastRaftConfigurationLogEntryProto();
            }
            return division.getRaftServer().installSnapshot(passed.build());
        } finally {
            machine.holdCompaction(false);
        }
    }

    /// Ratis drops all queued work of the log writer when it installs a snapshot. The files would then differ
    /// from the log in memory, which stops the log.
    private static void awaitWrites(RaftLog log) throws IOException {
        try {
            if (!WRITES.until(
                    () -> !RatisInternals.hasQueuedWrites(log) && log.getFlushIndex() >= log.getNextIndex() - 1)) {
                throw new IOException("the log is still being written");
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the node is stopping");
        }
    }

    /// Returns whether Ratis may see the member list in the part. It adopts that list even if it refuses the
    /// snapshot, so a late part would revert later changes. It also removes its own list before it sets an equal
    /// one, without a lock. An election in between would use an earlier list, and could stop the log.
    private static boolean hasNewMembers(InstallSnapshotRequestProto part, RaftServer.Division division)
            throws IOException {
        if (!part.hasLastRaftConfigurationLogEntryProto()
                || part.getLeaderTerm() < division.getInfo().getCurrentTerm()
                || part.getSnapshotChunk().getTermIndex().getIndex()
                        <= division.getRaftLog().getLastCommittedIndex()) {
            return false;
        }
        LogEntryProto members = part.getLastRaftConfigurationLogEntryProto();
        return !division.getRaftConf().equals(LogProtoUtils.toRaftConfiguration(members))
                || !MembersFile.of(division).isStored(members.getIndex());
    }
}
