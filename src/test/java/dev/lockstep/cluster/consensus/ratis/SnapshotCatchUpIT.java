package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotSender;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Timestamp;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests members and new nodes that catch up by installing a snapshot.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // Each test starts the cluster that it needs.
final class SnapshotCatchUpIT {
    private static final int SNAPSHOT_ENTRIES = 20;
    private static final int SLOW_BYTES_PER_SECOND = 100_000;

    /// The test command. It is so large that the commands between two snapshots fill several log segments.
    private static final Bytes COMMAND = Bytes.utf8("x".repeat(1000));

    @TempDir
    private Path home;

    private RatisCluster cluster;
    private Member leader;
    private Member follower;
    private Cable toFollower;

    private void start(int snapshotEntries) throws IOException {
        cluster = new RatisCluster(home, snapshotEntries);
        List<Cable> cables = cluster.routeThroughCables();
        cluster.setElectionTimeout(Duration.ofSeconds(2));
        cluster.startUntilOneLeads();
        cluster.proposeToAll("first");
        leader = cluster.leader();
        follower = cluster.founders().stream()
                .filter(one -> !one.equals(leader))
                .findFirst()
                .orElseThrow();
        toFollower = cables.get(cluster.founders().indexOf(follower));
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    @Test
    void largeSnapshotIsTransferredWithoutFillingTheHeap() throws IOException {
        int snapshotBytes = 64 << 20;
        start(1000);
        cluster.state(leader).padSnapshots(snapshotBytes);
        proposeLargeCommands();
        long before = liveHeapBytes();

        Member newcomer = RatisCluster.newcomer(4);
        cluster.start(newcomer);
        var _ = cluster.log(leader).change(new MemberChange(newcomer, Standing.LEARNER));
        cluster.await("the snapshot is loaded", () -> cluster.state(newcomer).installed() > 0);

        assertThat(liveHeapBytes() - before).isLessThan(snapshotBytes / 2);
    }

    private static long liveHeapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    @Test
    void joiningNodesReceiveASnapshotIfTheRaftLogIsLong() throws IOException {
        start(1000);
        Member early = RatisCluster.newcomer(4);
        join(List.of(early));
        assertThat(cluster.state(early).installed()).isZero();

        proposeLargeCommands();
        List<Member> late = List.of(RatisCluster.newcomer(5), RatisCluster.newcomer(6));
        join(late);

        assertThat(late).allMatch(newcomer -> cluster.state(newcomer).installed() == 1);
    }

    /// The leader sends its snapshot to every new member. After a key rotation, that member still has its log.
    @Test
    void nodeRejoinsWithALogThatIsLongerThanTheSnapshotOfTheLeader() throws IOException {
        start(SNAPSHOT_ENTRIES);
        Member learner = RatisCluster.newcomer(4);
        join(List.of(learner));
        cluster.state(learner).refuseSyncPoints();
        proposeUntilSnapshots(1);
        cluster.proposeUntilCommitted(leader, COMMAND);
        awaitCaughtUp(learner);
        cluster.stop(learner);
        assertThat(cluster.ended("the removal", cluster.log(leader).change(new MemberChange(learner, Standing.GONE))))
                .isCompleted();
        Member renewed = cluster.withNewStore(learner);
        Files.move(
                cluster.directory(learner).getParent(),
                cluster.directory(renewed).getParent());

        join(List.of(renewed));

        assertThat(cluster.state(renewed).failures()).isEmpty();
    }

    /// Ratis first moves a received snapshot into place, and closes the open log segment later.
    @Test
    void followerCatchesUpAfterAKillBetweenASnapshotAndTheEndOfItsLog() throws IOException {
        start(SNAPSHOT_ENTRIES);
        cluster.stop(follower);
        proposeUntilSnapshots(3);
        cluster.stop(leader);
        for (Path file : DurableFiles.list(cluster.directory(leader).resolve("sm"), "snapshot.")) {
            Files.copy(file, cluster.directory(follower).resolve("sm").resolve(file.getFileName()));
        }

        cluster.start(leader);
        cluster.start(follower);

        cluster.proposeToAll("last");
        awaitCaughtUp(follower);
    }

    /// The thread of a sender may go on after its node has learned of the next term.
    @Test
    void formerLeaderSendsNoSnapshotInTheTermOfItsSuccessor() throws Exception {
        start(SNAPSHOT_ENTRIES);
        proposeUntilSnapshots(1);
        RatisConsensus former = (RatisConsensus) cluster.log(leader);
        EntrySenders senders = (EntrySenders) RatisCluster.field(RatisCluster.field(former, "confirmed"), "senders");
        EntrySender sender = senders.running(RaftMembers.peerId(follower)).orElseThrow();
        assertThat(cluster.ended("the transfer", former.transferLeadership(follower)))
                .isCompleted();
        sender.stopAsync().join();
        Timestamp lastSent = sender.getFollower().getLastRpcSendTime();
        SnapshotSender transfer = new SnapshotSender(sender, senders.linkTo(sender.getFollowerId()));

        assertThatIOException()
                .isThrownBy(
                        () -> transfer.send(former.division.getStateMachine().getLatestSnapshot()));

        assertThat(sender.getFollower().getLastRpcSendTime()).isSameAs(lastSent);
    }

    private void proposeLargeCommands() {
        for (int i = 0; i < 17; i++) {
            cluster.proposeUntilCommitted(leader, Bytes.wrap(new byte[256 << 10]));
        }
    }

    /// Starts the new nodes. All of them ask to join simultaneously, and retry until they are members.
    private void join(List<Member> newcomers) throws IOException {
        for (Member newcomer : newcomers) {
            cluster.start(newcomer);
        }
        cluster.await("all newcomers have joined", () -> {
            cluster.awaitEnded(
                    "the changes",
                    newcomers.stream()
                            .filter(newcomer ->
                                    !cluster.log(leader).members().learners().contains(newcomer))
                            .map(newcomer -> cluster.log(leader).change(new MemberChange(newcomer, Standing.LEARNER)))
                            .toList());
            return cluster.log(leader).members().learners().containsAll(newcomers);
        });
        newcomers.forEach(this::awaitCaughtUp);
    }

    @Test
    void slowFollowerNeedsOnlyOneSnapshotTransfer() throws IOException {
        beginSlowTransfer();

        proposeUntilSnapshots(3);
        toFollower.limit(Integer.MAX_VALUE);
        awaitCaughtUp(follower);

        assertThat(cluster.state(follower).installed()).isEqualTo(1);
        long caughtUpIndex = cluster.state(follower).appliedIndex();
        cluster.await("the log is compacted again", () -> {
            cluster.proposeUntilCommitted(leader, COMMAND);
            return cluster.firstKeptIndex(leader) > caughtUpIndex;
        });
    }

    @Test
    void interruptedSnapshotTransferIsRetriedAndLeavesNoTemporaryFiles() throws IOException {
        beginSlowTransfer();

        toFollower.reset();
        toFollower.limit(Integer.MAX_VALUE);
        awaitCaughtUp(follower);

        assertThat(cluster.directory(follower).resolve("tmp")).isEmptyDirectory();
    }

    private void beginSlowTransfer() throws IOException {
        start(SNAPSHOT_ENTRIES);
        cluster.state(leader).padSnapshots(8 << 20);
        cluster.stop(follower);
        proposeUntilSnapshots(3);
        toFollower.limit(SLOW_BYTES_PER_SECOND);
        cluster.start(follower);
        Path parts = cluster.directory(follower).resolve("tmp");
        cluster.await(
                "the first part has arrived",
                () -> Objects.requireNonNullElse(parts.toFile().list(), new String[0]).length > 0);
    }

    private void proposeUntilSnapshots(int count) {
        for (int i = 0; i < count; i++) {
            long before = snapshotIndex();
            cluster.await("the leader has a new snapshot", () -> {
                cluster.proposeUntilCommitted(leader, COMMAND);
                return snapshotIndex() > before;
            });
        }
    }

    private long snapshotIndex() {
        return cluster.log(leader).status().snapshotIndex();
    }

    private void awaitCaughtUp(Member member) {
        long index = cluster.state(leader).appliedIndex();
        cluster.await("the member has caught up", () -> cluster.state(member).appliedIndex() >= index);
        assertThat(cluster.state(member).tape()).isEqualTo(cluster.state(leader).tape());
    }

    /// While Ratis replaces its member list, it briefly falls back to an earlier list. An election at that moment
    /// would use the outdated list.
    @Test
    void installingASnapshotDoesNotReplaceAnIdenticalRaftConfiguration() throws IOException {
        beginSlowTransfer();
        RaftServer.Division division = ((RatisConsensus) cluster.log(follower)).division;
        RaftConfiguration before = division.getRaftConf();

        toFollower.limit(Integer.MAX_VALUE);
        awaitCaughtUp(follower);

        assertThat(division.getRaftConf()).isSameAs(before);
    }
}
