package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.LogSpace;
import dev.lockstep.cluster.consensus.ratis.storage.LogEnds;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how a follower answers a leader that sends log entries or a snapshot.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class AppendedEntriesIT {
    /// The name of a Ratis code injection point. Code that is injected there runs on the log writer thread,
    /// before the thread writes anything.
    private static final String WRITER = "SegmentedRaftLogWorker.runWorker";

    /// The code injection point at which a request enters Ratis, before Ratis takes its lock.
    private static final String REQUEST = "RaftServerImpl.appendEntries";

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
        EntrySenders senders = new EntrySenders(new NetworkLinks(System::nanoTime));
        server = new StoredEntries(
                follower.getRaftServer(),
                new ConfirmedEntries(
                        first, cluster.port(first), senders, LogEnds.read(home), new LostEntries(System::nanoTime)),
                senders,
                new FullDiskGuard(LogSpace.UNLIMITED));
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
        LogEntryProto members = firstTwoFounders(1);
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

    @Test
    void membershipChangeTakesEffectIfItReplacesAnUncommittedEntry() throws IOException {
        mayWrite.countDown();
        assertThat(cluster.ended("the first entries", server.appendEntriesAsync(request(1, 3))))
                .isCompleted();

        var replacement = server.appendEntriesAsync(
                request(2, 2).toBuilder().addEntries(firstTwoFounders(2)).build());

        assertThat(cluster.ended("the new entries", replacement).join().getMatchIndex())
                .isEqualTo(2);
        assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(2);
    }

    @Test
    void lateSnapshotDoesNotRevertALaterMembershipChange() throws IOException {
        mayWrite.countDown();
        var all = server.appendEntriesAsync(request(2, 2).toBuilder()
                .addEntries(firstTwoFounders(2))
                .setLeaderCommit(2)
                .build());
        assertThat(cluster.ended("the entries", all)).isCompleted();
        LogEntryProto older = LogEntryProto.newBuilder()
                .setIndex(1)
                .setConfigurationEntry(founders(3))
                .build();

        for (int term : List.of(1, 2)) {
            var _ = server.installSnapshot(emptySnapshot(term, term == 1 ? 5 : 1).toBuilder()
                    .setLastRaftConfigurationLogEntryProto(older)
                    .build());
            assertThat(follower.getRaftConf().getCurrentPeers())
                    .as("after a snapshot of term %d", term)
                    .hasSize(2);
        }
    }

    private LogEntryProto firstTwoFounders(int term) {
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(2)
                .setConfigurationEntry(founders(2))
                .build();
    }

    private RaftConfigurationProto founders(int count) {
        return RaftConfigurationProto.newBuilder()
                .addAllPeers(cluster.founders().subList(0, count).stream()
                        .map(member -> RaftMembers.peer(member).getRaftPeerProto())
                        .toList())
                .build();
    }

    /// Ratis would drop the queued writes, and then fail on the segment that it has never created.
    @Test
    void followerInstallsASnapshotOnlyAfterItsQueuedWrites() throws IOException {
        var _ = server.appendEntriesAsync(request(1, 2));
        FutureTask<InstallSnapshotReplyProto> install = untilItWaits(() -> server.installSnapshot(emptySnapshot(1, 5)));
        assertThat(install).isNotDone();
        mayWrite.countDown();

        cluster.await("the snapshot is loaded", () -> follower.getInfo().getLastAppliedIndex() == 5);
        assertThat(cluster.ended("the next entries", server.appendEntriesAsync(request(1, 6, 8))))
                .isCompleted();
    }

    /// The candidate knows of a promotion that this node has not received. It may need this vote.
    @Test
    void learnerVotesIfACandidateAsksIt() throws IOException {
        mayWrite.countDown();
        RaftConfigurationProto.Builder members = founders(3).toBuilder();
        members.addListeners(RaftMembers.learner(cluster.founders().getFirst()).getRaftPeerProto())
                .removePeers(0);
        var demotion = server.appendEntriesAsync(request(1, 2).toBuilder()
                .addEntries(LogEntryProto.newBuilder().setTerm(1).setIndex(2).setConfigurationEntry(members))
                .build());
        assertThat(cluster.ended("the demotion", demotion)).isCompleted();

        for (boolean isPreVote : List.of(true, false)) {
            RequestVoteReplyProto reply = server.requestVote(RequestVoteRequestProto.newBuilder()
                    .setServerRequest(request(2, 0).getServerRequest())
                    .setCandidateTerm(2)
                    .setCandidateLastEntry(
                            TermIndexProto.newBuilder().setTerm(1).setIndex(3))
                    .setPreVote(isPreVote)
                    .build());

            assertThat(reply.getServerReply().getSuccess()).isTrue();
            assertThat(follower.getInfo().isListener()).isTrue();
        }
    }

    /// The second founder leads term 1 and is silent afterwards. It has promoted the third, which this node has missed.
    @Test
    void voterVotesOncePerTermForALearnerWithANewerLog() throws IOException {
        mayWrite.countDown();
        Member promoted = cluster.founders().getLast();
        RaftConfigurationProto.Builder members = founders(2).toBuilder()
                .addListeners(RaftMembers.learner(promoted).getRaftPeerProto());
        var entries = server.appendEntriesAsync(request(1, 2).toBuilder()
                .addEntries(LogEntryProto.newBuilder().setTerm(1).setIndex(2).setConfigurationEntry(members))
                .build());
        assertThat(cluster.ended("the entries", entries)).isCompleted();
        cluster.await("the leader is given up", () -> follower.getInfo().getLeaderId() == null);

        assertThat(isGranted(2, 2, false)).as("with a log that is not newer").isFalse();
        assertThat(isGranted(2, 3, true)).as("before the election").isTrue();
        assertThat(follower.getInfo().getCurrentTerm()).isEqualTo(1);
        assertThat(isGranted(2, 3, false)).as("in the election").isTrue();
        assertThat(follower.getRaftLog().loadMetadata())
                .isEqualTo(RaftStorageMetadata.valueOf(2, RaftMembers.peerId(promoted)));
        assertThat(isGranted(1, 3, false))
                .as("as another candidate of that term")
                .isFalse();
    }

    /// Asks for a vote in term 2, as the founder with the index `candidate`.
    private boolean isGranted(int candidate, int lastIndex, boolean isPreVote) throws IOException {
        return server.requestVote(RequestVoteRequestProto.newBuilder()
                        .setServerRequest(request(candidate, 0).getServerRequest())
                        .setCandidateTerm(2)
                        .setCandidateLastEntry(
                                TermIndexProto.newBuilder().setTerm(1).setIndex(lastIndex))
                        .setPreVote(isPreVote)
                        .build())
                .getServerReply()
                .getSuccess();
    }

    /// The election timer does not fire while Ratis counts an operation as outstanding.
    @Test
    void snapshotPartThatIsOutOfOrderDoesNotPreventElections() {
        mayWrite.countDown();
        InstallSnapshotRequestProto.Builder part = emptySnapshot(1, 5).toBuilder();
        part.getSnapshotChunkBuilder().setRequestIndex(1);

        assertThatIOException().isThrownBy(() -> server.installSnapshot(part.build()));

        assertThat(follower.getInfo().getRoleInfoProto().getFollowerInfo().getOutstandingOp())
                .isZero();
    }

    /// Until Ratis has truncated the file, it reports the replaced entries as flushed.
    @ParameterizedTest
    @ValueSource(ints = {4, 2})
    void followerDoesNotTakeReplacedEntriesOnItsDiskForTheNewOnes(int entriesBeforeThePause) throws IOException {
        mayWrite.countDown();
        assertThat(cluster.ended("the old entries", server.appendEntriesAsync(request(1, entriesBeforeThePause))))
                .isCompleted();
        AppendEntriesRequestProto replacing = request(2, 2, 4).toBuilder()
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(1).setIndex(1))
                .build();
        CompletableFuture<Void> mayTruncate = new CompletableFuture<>();
        try (var _ = new LogMessageHook(
                "{}: Truncated log file {} to length {} and moved it to {}",
                cluster.group().getUuid(),
                _ -> mayTruncate.join())) {
            var _ = whilePausedLeaderAppends(
                    request(1, entriesBeforeThePause, 4),
                    () -> server.appendEntriesAsync(replacing).join());
            FutureTask<AppendEntriesReplyProto> again =
                    untilItWaits(() -> server.appendEntriesAsync(replacing).join());

            AppendEntriesRequestProto heartbeat = request(2, 0).toBuilder()
                    .setPreviousLog(TermIndexProto.newBuilder().setTerm(2).setIndex(3))
                    .setLeaderCommit(3)
                    .build();
            assertThat(cluster.ended("the heartbeat", server.appendEntriesAsync(heartbeat)))
                    .isCompleted();

            assertThat(follower.getRaftLog().getLastCommittedIndex()).isNegative();
            assertThat(again).isNotDone();
            mayTruncate.complete(null);
            cluster.await("the repeated request is answered", again::isDone);
            assertThat(again.resultNow().getMatchIndex()).isEqualTo(3);
        } finally {
            mayTruncate.complete(null);
        }
    }

    @Test
    void heartbeatThatATruncationOvertakesCommitsNothing() throws IOException {
        mayWrite.countDown();
        assertThat(cluster.ended("the old entries", server.appendEntriesAsync(request(1, 4))))
                .isCompleted();
        AppendEntriesRequestProto heartbeat = request(2, 0).toBuilder()
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(2).setIndex(2))
                .setLeaderCommit(2)
                .build();
        AppendEntriesRequestProto replacing = request(2, 0).toBuilder()
                .setPreviousLog(TermIndexProto.newBuilder().setTerm(1).setIndex(1))
                .addEntries(firstTwoFounders(2))
                .build();
        CompletableFuture<Void> mayBeat = new CompletableFuture<>();
        CompletableFuture<Void> mayTruncate = new CompletableFuture<>();
        CodeInjectionForTesting.put(REQUEST, (_, _, arguments) -> {
            if (heartbeat.equals(arguments[1])) {
                mayBeat.join();
            }
            return true;
        });
        try (var _ = new LogMessageHook(
                "{}: Truncated log file {} to length {} and moved it to {}",
                cluster.group().getUuid(),
                _ -> mayTruncate.join())) {
            FutureTask<?> beating =
                    untilItWaits(() -> server.appendEntriesAsync(heartbeat).join());
            FutureTask<?> truncating =
                    untilItWaits(() -> server.appendEntriesAsync(replacing).join());

            mayBeat.complete(null);
            cluster.await("the heartbeat is answered", beating::isDone);

            assertThat(follower.getRaftLog().getLastCommittedIndex()).isNegative();
            mayTruncate.complete(null);
            cluster.await("the entries are replaced", truncating::isDone);
            assertThat(follower.getRaftConf().getCurrentPeers()).hasSize(2);
        } finally {
            mayBeat.complete(null);
            mayTruncate.complete(null);
            CodeInjectionForTesting.remove(REQUEST);
        }
    }

    /// A log that closes abandons its queued writes, and then waits for the threads that answer requests.
    @Test
    void requestStopsWaitingForATruncationWhenTheLogCloses() throws IOException {
        var _ = server.appendEntriesAsync(request(1, 4));
        FutureTask<?> replacing =
                untilItWaits(() -> server.appendEntriesAsync(request(2, 4)).isDone());
        assertThat(replacing).isNotDone();

        cluster.stop(cluster.founders().getFirst());

        cluster.await("the request has released its thread", replacing::isDone);
    }

    /// The thread needs the lock of the log, which Ratis holds while it waits for that thread to end.
    @Test
    void cacheEvictionEndsBeforeTheClosingLogTakesItsLock() {
        mayWrite.countDown();
        Thread eviction = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith(follower.getMemberId() + "-cacheEviction"))
                .findFirst()
                .orElseThrow();

        try (var _ = ((SegmentedRaftLog) follower.getRaftLog()).readLock()) {
            Thread.ofPlatform().daemon().start(follower::close);

            cluster.await("the thread has ended", () -> !eviction.isAlive());
        }
    }

    /// Runs a call on another thread, until it has returned or that thread waits.
    private <T> FutureTask<T> untilItWaits(Callable<T> call) {
        FutureTask<T> task = new FutureTask<>(call);
        Thread thread = Thread.ofPlatform().daemon().start(task);
        Awaitility.await().during(Duration.ofMillis(300)).until(() -> thread.getState() != Thread.State.RUNNABLE);
        return task;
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

    @Test
    void replacedLeaderDiscardsTheEntriesThatItAppendsWhileASnapshotArrives() throws IOException {
        mayWrite.countDown();
        assertThat(cluster.ended("the entries", server.appendEntriesAsync(request(1, 2))))
                .isCompleted();

        FutureTask<InstallSnapshotReplyProto> install =
                whilePausedLeaderAppends(request(1, 2, 6), () -> server.installSnapshot(emptySnapshot(2, 3)));

        cluster.await("the snapshot is installed", install::isDone);
        assertThat(install.resultNow().getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
        assertThat(follower.getRaftLog().getNextIndex()).isEqualTo(4);
        cluster.await("the snapshot is loaded", () -> follower.getInfo().getLastAppliedIndex() == 3);
        assertThat(server.installSnapshot(emptySnapshot(2, 9)).getResult()).isEqualTo(InstallSnapshotResult.SUCCESS);
    }

    /// Starts a call, and appends entries before Ratis can handle it. A leader does that if proposals and the
    /// first message of its successor wait for the same lock.
    private <T> FutureTask<T> whilePausedLeaderAppends(AppendEntriesRequestProto own, Callable<T> call) {
        RaftServer.Division paused = follower;
        synchronized (paused) {
            FutureTask<T> task = untilItWaits(call);
            paused.getRaftLog().append(own.getEntriesList()).forEach(CompletableFuture::join);
            return task;
        }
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
