package dev.lockstep.cluster.consensus.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.ratis.Cable;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/// Tests a node whose log was restored to an earlier state, as happens with a virtual machine image or a backup.
@Execution(ExecutionMode.CONCURRENT) // The tests mostly wait, so they can run in parallel.
@Timeout(120)
final class OlderStoreIT {
    private static final int COMMANDS = 8;
    /// A time that is long enough for several elections.
    private static final Duration ELECTIONS = Duration.ofSeconds(3);

    @TempDir
    Path home;

    @TempDir
    Path backup;

    @Test
    void nodeCatchesUpFromABackupWithoutALeaderChange() throws IOException {
        try (RatisCluster cluster = new RatisCluster(home, 1000)) {
            cluster.setElectionTimeout(RatisCluster.STABLE_LEADER);
            for (Member founder : cluster.founders()) {
                cluster.start(founder);
            }
            propose(cluster, "before ");
            Member leader = cluster.leader();
            Member older = others(cluster, leader).getFirst();
            cluster.await(
                    "all commands are applied",
                    () -> cluster.state(older).commands().size() == COMMANDS);
            long appliedIndex = cluster.state(older).appliedIndex();
            cluster.stop(older);
            copy(home.resolve(older.store().value()), backup);
            cluster.start(older);
            propose(cluster, "after ");
            cluster.await(
                    "all commands are applied",
                    () -> cluster.state(older).commands().size() == 2 * COMMANDS);
            cluster.stop(older);
            copy(backup, home.resolve(older.store().value()));
            long term = cluster.log(leader).status().term();

            cluster.startFrom(older, appliedIndex);

            cluster.await(
                    "all commands are applied again",
                    () -> cluster.state(older).commands().size() == 2 * COMMANDS);
            propose(cluster, "later ");
            cluster.await(
                    "all commands are applied",
                    () -> cluster.state(older).commands().size() == 3 * COMMANDS);
            assertThat(cluster.state(older).commands())
                    .isEqualTo(cluster.state(leader).commands());
            assertThat(cluster.log(leader).status().term()).isEqualTo(term);
            assertThat(cluster.state(older).failures()).isEmpty();
        }
    }

    /// A cluster without a leader, in which the disk of the node `older` was restored from a backup. The node
    /// `behind` is down and lacks entries. The node `knowing` knows which entries `older` had acknowledged.
    private final class Leaderless implements AutoCloseable {
        private final RatisCluster cluster = new RatisCluster(home, 1000);
        private final List<Cable> cables = cluster.routeThroughCables();
        private final Member knowing;
        private final Member older;
        private final Member behind;
        private final long appliedIndex;

        Leaderless() throws IOException {
            for (Member founder : cluster.founders()) {
                cluster.start(founder);
            }
            cluster.proposeToAll("first");
            knowing = cluster.leader();
            older = others(cluster, knowing).get(0);
            behind = others(cluster, knowing).get(1);
            cluster.stop(behind);
            propose(cluster, knowing, "second", older);
            appliedIndex = cluster.state(older).appliedIndex();
            cluster.stop(older);
            copy(home.resolve(older.store().value()), backup);
            cluster.start(older);
            propose(cluster, knowing, "third", older);
            awaitKnown(cluster, knowing, older, cluster.state(older).appliedIndex());
            cluster.stop(older);
            copy(backup, home.resolve(older.store().value()));
            cluster.await(
                    "there is no leader", () -> cluster.log(knowing).status().role() != RaftRole.LEADER);
        }

        private void startOlder() throws IOException {
            cluster.startFrom(older, appliedIndex);
            assertThat(((RatisConsensus) cluster.log(older)).isOlder()).isTrue();
        }

        private void assertNothingLost() {
            cluster.proposeToAll("fourth");
            for (Member founder : cluster.founders()) {
                assertThat(cluster.state(founder).commands())
                        .contains("second", "third")
                        .isEqualTo(cluster.state(knowing).commands());
            }
        }

        @Override
        public void close() throws IOException {
            cluster.close();
        }
    }

    /// As in a cluster of two servers, the node with the complete log needs the vote of the restored node.
    @Test
    void nodeVotesForAnUpToDatePeerAfterABackupRestore() throws IOException {
        try (Leaderless nodes = new Leaderless()) {
            // The restart forces the node `knowing` to read from its disk which entries the node `older` had
            // acknowledged.
            nodes.cluster.stop(nodes.knowing);
            nodes.cluster.start(nodes.knowing);
            nodes.startOlder();
            propose(nodes.cluster, nodes.knowing, "soon", nodes.older);
            nodes.cluster.start(nodes.behind);
            nodes.assertNothingLost();
        }
    }

    /// The node with the complete log stops before it can become the leader.
    @Test
    void nodeCannotBecomeLeaderIfABackupRestoreLostRaftLogEntries() throws IOException {
        try (Leaderless nodes = new Leaderless()) {
            RatisCluster cluster = nodes.cluster;
            Cable toOlder = nodes.cables.get(cluster.founders().indexOf(nodes.older));
            toOlder.cut();
            nodes.startOlder();
            cluster.stop(nodes.knowing);
            toOlder.repair();
            cluster.start(nodes.behind);
            Awaitility.await("there is no leader")
                    .during(ELECTIONS)
                    .failFast(() -> Stream.of(nodes.older, nodes.behind)
                            .anyMatch(member -> cluster.log(member).status().role() == RaftRole.LEADER))
                    .until(() -> true);
            cluster.start(nodes.knowing);
            nodes.assertNothingLost();
        }
    }

    /// The new leader has never received an acknowledgement from the restored node.
    @Test
    void formerLeaderDetectsThatItsRaftLogWasRolledBack() throws IOException {
        try (RatisCluster cluster = new RatisCluster(home, 1000)) {
            for (Member founder : cluster.founders()) {
                cluster.start(founder);
            }
            cluster.proposeToAll("first");
            Member older = cluster.leader();
            Member other = others(cluster, older).getFirst();
            long appliedIndex = cluster.state(older).appliedIndex();
            cluster.stop(older);
            copy(home.resolve(older.store().value()), backup);
            cluster.start(older);
            cluster.await("the former leader is the leader again", () -> {
                var _ = cluster.ended("the transfer", cluster.log(other).transferLeadership(older));
                return cluster.log(older).status().role() == RaftRole.LEADER;
            });
            cluster.proposeToAll("second");
            awaitKnown(cluster, other, older, cluster.state(older).appliedIndex());
            cluster.stop(older);
            copy(backup, home.resolve(older.store().value()));
            propose(cluster, other, "third", other);

            cluster.startFrom(older, appliedIndex);

            assertThat(((RatisConsensus) cluster.log(older)).isOlder()).isTrue();
            cluster.proposeToAll("fourth");
            assertThat(cluster.state(older).commands())
                    .contains("second", "third")
                    .isEqualTo(cluster.state(other).commands());
        }
    }

    private static List<Member> others(RatisCluster cluster, Member one) {
        return cluster.founders().stream().filter(member -> !member.equals(one)).toList();
    }

    private static void propose(RatisCluster cluster, Member at, String command, Member until) {
        cluster.proposeUntilCommitted(at, Bytes.utf8(command));
        cluster.await(
                "the command is applied", () -> cluster.state(until).commands().contains(command));
    }

    /// Waits until the node `at` has recorded on its own disk that another node, `of`, has all log entries up to
    /// `logIndex`.
    private static void awaitKnown(RatisCluster cluster, Member at, Member of, long logIndex) {
        cluster.await(
                "the end of the log is stored on disk",
                () -> LogEnds.read(cluster.directory(at))
                                .of(RaftMembers.peerId(of))
                                .getIndex()
                        >= logIndex);
    }

    private static void propose(RatisCluster cluster, String name) {
        Member first = cluster.founders().getFirst();
        for (int i = 0; i < COMMANDS; i++) {
            cluster.proposeUntilCommitted(first, Bytes.utf8(name + i));
        }
    }

    /// Replaces the contents of the directory `to` with a copy of the contents of `from`.
    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> old = Files.walk(to)) {
            old.sorted(java.util.Comparator.reverseOrder())
                    .filter(path -> !path.equals(to))
                    .forEach(path -> quietly(() -> Files.delete(path)));
        }
        try (Stream<Path> files = Files.walk(from)) {
            files.filter(path -> !path.equals(from))
                    .forEach(path -> quietly(() -> Files.copy(path, to.resolve(from.relativize(path)))));
        }
    }

    private interface Step {
        void run() throws IOException;
    }

    private static void quietly(Step step) {
        try {
            step.run();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }
}
