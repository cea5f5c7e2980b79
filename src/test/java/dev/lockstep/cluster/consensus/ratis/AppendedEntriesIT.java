package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ratis.storage.LogEnds;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests how a follower answers a leader that sends log entries or a snapshot.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class AppendedEntriesIT {
    /// The name of a Ratis code injection point. Code that is injected there runs on the log writer thread,
    /// before the thread writes anything.
    private static final String WRITER = "SegmentedRaftLogWorker.runWorker";

    private static final String MD5_OF_NOTHING = "d41d8cd98f00b204e9800998ecf8427e";

    @TempDir
    private Path home;

    private final CountDownLatch mayWrite = new CountDownLatch(1);
    private RatisCluster cluster;
    private RaftServer.Division follower;
    private RaftServer server;

    @BeforeEach
    void startFollowerThatCannotWrite() throws IOException {
        cluster = new RatisCluster(home, 1000);
        CodeInjectionForTesting.put(WRITER, (_, _, _) -> {
            boolean isHere =
                    Thread.currentThread().getName().contains(cluster.group().toString());
            if (isHere) {
                awaitRelease();
            }
            return isHere;
        });
        Member first = cluster.founders().get(0);
        cluster.start(first);
        follower = ((RatisConsensus) cluster.log(first)).division;
        server = StoredEntries.confirmedBy(
                follower.getRaftServer(),
                new ConfirmedEntries(
                        first,
                        cluster.port(first),
                        new EntrySenders(new NetworkLinks(System::nanoTime)),
                        LogEnds.read(home),
                        new LostEntries(System::nanoTime)));
    }

    private void awaitRelease() {
        try {
            mayWrite.await();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    @AfterEach
    void close() throws IOException {
        mayWrite.countDown();
        CodeInjectionForTesting.remove(WRITER);
        cluster.close();
    }

    /// The leader resends entries after the follower has reported them as missing. The second request may contain
    /// newer entries in addition to the resent entries.
    @Test
    void followerAcknowledgesOnlyRaftLogEntriesThatItHasStored() throws IOException {
        var _ = server.appendEntriesAsync(request(1, 2));
        CompletableFuture<AppendEntriesReplyProto> longer = server.appendEntriesAsync(request(1, 4));
        mayWrite.countDown();
        assertThat(cluster.ended("the longer request", longer).join().getMatchIndex())
                .isEqualTo(3);
        assertThat(follower.getRaftLog().getLastEntryTermIndex().getIndex()).isEqualTo(3);
    }

    @Test
    void followerAcknowledgesRaftLogEntriesOnlyAfterWritingThemToDisk() throws IOException {
        var _ = server.appendEntriesAsync(request(1, 2));
        CompletableFuture<AppendEntriesReplyProto> again = server.appendEntriesAsync(request(1, 2));
        // Without StoredEntries, Ratis acknowledges the repeated request immediately.
        assertThat(cluster.ended(
                        "the request to Ratis", follower.getRaftServer().appendEntriesAsync(request(1, 2))))
                .isCompleted();
        assertThat(again).isNotDone();
        mayWrite.countDown();
        assertThat(cluster.ended("the second request", again).join().getMatchIndex())
                .isEqualTo(1);
    }

    @Test
    void followerDoesNotAcknowledgeRaftLogEntriesFromAStaleLeader() throws IOException {
        CompletableFuture<AppendEntriesReplyProto> old = server.appendEntriesAsync(request(1, 2));
        assertThat(cluster.ended("the request of the next leader", server.appendEntriesAsync(request(2, 0))))
                .isCompleted();
        mayWrite.countDown();
        assertThat(cluster.ended("the request of the old leader", old)).isCompletedExceptionally();
    }

    /// After an error, the leader may resend much older entries, and then skip the later entries that the
    /// follower already has.
    @Test
    void resentRaftLogEntriesDoNotRevertALaterMembershipChange() throws IOException {
        mayWrite.countDown();
        LogEntryProto members = LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(2)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(cluster.founders().subList(0, 2).stream()
                                .map(member -> RaftMembers.peer(member).getRaftPeerProto())
                                .toList()))
                .build();
        var all = server.appendEntriesAsync(
                request(1, 2).toBuilder().addEntries(members).build());
        assertThat(cluster.ended("the request with all entries", all)).isCompleted();

        AppendEntriesReplyProto again = cluster.ended(
                        "the request that repeats the first entries", server.appendEntriesAsync(request(1, 2)))
                .join();

        assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(2);
        assertThat(again.getMatchIndex()).isEqualTo(1);
        assertThat(again.getIsHearbeat()).isFalse();
    }

    /// Ratis keeps all unapplied entries in memory, so without the delay, a node that has missed many entries
    /// would run out of memory.
    @Test
    void followerDelaysAcknowledgementUntilEarlierRaftLogEntriesAreApplied() throws IOException {
        mayWrite.countDown();
        CompletableFuture<AppendEntriesReplyProto> second = new CompletableFuture<>();
        // While the test holds the lock of the replicated state, the node cannot apply entries.
        synchronized (cluster.state(cluster.founders().getFirst())) {
            var first = server.appendEntriesAsync(
                    request(1, 0, 2).toBuilder().setLeaderCommit(3).build());
            assertThat(cluster.ended("the first request", first)).isCompleted();
            var _ = server.appendEntriesAsync(request(1, 2, 4).toBuilder()
                            .setLeaderCommit(3)
                            .setPreviousLog(
                                    TermIndexProto.newBuilder().setTerm(1).setIndex(1))
                            .build())
                    .thenAccept(second::complete);
            cluster.await("the entries are on disk", () -> follower.getRaftLog().getFlushIndex() == 3);
            Awaitility.await().during(Duration.ofMillis(300)).until(() -> !second.isDone());
        }
        assertThat(cluster.ended("the second request", second).join().getMatchIndex())
                .isEqualTo(3);
        assertThat(follower.getInfo().getLastAppliedIndex()).isPositive();
    }

    @Test
    void followerAppliesItsOwnLogInsteadOfASnapshotThatTheLogCovers() throws IOException {
        mayWrite.countDown();
        assertThat(cluster.ended("the entries", server.appendEntriesAsync(request(1, 6))))
                .isCompleted();

        assertThat(server.installSnapshot(emptySnapshot(1, 3)).getResult())
                .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

        cluster.await("the log is applied", () -> follower.getInfo().getLastAppliedIndex() == 3);
        assertThat(follower.getRaftLog().getFlushIndex()).isEqualTo(5);
    }

    /// If the entries stayed in the log, this node could later send them to other nodes as committed entries.
    @Test
    void followerDiscardsALogThatContradictsASnapshot() throws IOException {
        mayWrite.countDown();
        assertThat(cluster.ended("the entries", server.appendEntriesAsync(request(1, 6))))
                .isCompleted();

        assertThat(server.installSnapshot(emptySnapshot(2, 3)).getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
        cluster.await("the snapshot is loaded", () -> follower.getInfo().getLastAppliedIndex() == 3);
        assertThat(cluster.ended("the next entries", server.appendEntriesAsync(request(2, 4, 6)))
                        .join()
                        .getMatchIndex())
                .isEqualTo(5);

        assertThat(follower.getRaftLog().getStartIndex()).isEqualTo(4);
    }

    private InstallSnapshotRequestProto emptySnapshot(int term, int index) {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(request(term, 0).getServerRequest())
                .setLeaderTerm(term)
                .setSnapshotChunk(InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                        .setRequestId("only")
                        .setTermIndex(TermIndexProto.newBuilder().setTerm(term).setIndex(index))
                        .addFileChunks(FileChunkProto.newBuilder()
                                .setFilename("sm/snapshot." + term + "_" + index)
                                .setFileDigest(ByteString.fromHex(MD5_OF_NOTHING))
                                .setDone(true))
                        .setDone(true))
                .build();
    }

    private AppendEntriesRequestProto request(int term, int entries) {
        return request(term, 0, entries);
    }

    /// Builds an append request from the leader of `term`. The second founder is the leader in term 1, and the
    /// third founder in term 2.
    private AppendEntriesRequestProto request(int term, int from, int to) {
        List<LogEntryProto> sent = LongStream.range(from, to)
                .mapToObj(index -> LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setClientId(ClientId.randomId().toByteString()))
                        .build())
                .toList();
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(
                                RaftMembers.peerId(cluster.founders().get(term)).toByteString())
                        .setReplyId(follower.getId().toByteString())
                        .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                .setId(cluster.group().toByteString())))
                .setLeaderTerm(term)
                .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                .addAllEntries(sent)
                .build();
    }
}
