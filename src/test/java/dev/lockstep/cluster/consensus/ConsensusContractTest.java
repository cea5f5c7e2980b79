package dev.lockstep.cluster.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The contract that every implementation of the [Consensus] interface must fulfil.
public abstract class ConsensusContractTest {
    protected static final long SNAPSHOT_TRIGGER_ENTRIES = 60;
    protected static final long PRESERVED_ENTRIES = 10;
    private static final int PIPELINED = 100;
    private static final int MORE_THAN_THE_LOG_KEEPS = 400;
    private static final int FEWER_THAN_THE_LOG_KEEPS = 20;

    @TempDir
    private Path directory;

    private LogCluster cluster;
    private Member one;
    private Member two;
    private Member three;

    /// Opens a cluster whose nodes compact their logs according to the limits above.
    protected abstract LogCluster open(Path home) throws IOException;

    @BeforeEach
    void startAll() throws IOException {
        cluster = open(directory);
        one = cluster.founders().get(0);
        two = cluster.founders().get(1);
        three = cluster.founders().get(2);
        for (Member member : cluster.founders()) {
            cluster.start(member);
        }
        proposeUntilCommitted(one, "founded");
    }

    @AfterEach
    void stopAll() throws IOException {
        for (Member member : cluster.founders()) {
            assertThat(cluster.state(member).failures()).isEmpty();
        }
        cluster.close();
    }

    private long proposeUntilCommitted(Member member, String command) {
        return untilSuccess(command, () -> cluster.log(member).propose(Bytes.utf8(command)));
    }

    private long untilSuccess(String what, Supplier<CompletableFuture<Long>> question) {
        AtomicReference<CompletableFuture<Long>> asked = new AtomicReference<>(question.get());
        cluster.await(what + " succeeds", () -> {
            if (asked.get().isCompletedExceptionally()) {
                asked.set(question.get());
            }
            return asked.get().isDone() && !asked.get().isCompletedExceptionally();
        });
        return asked.get().join();
    }

    /// Proposes the commands without waiting for each commit. If a proposal fails, that command and all later
    /// commands are proposed again in order.
    private void proposeAll(Member member, List<String> commands) {
        List<CompletableFuture<Long>> proposals = new ArrayList<>();
        AtomicInteger done = new AtomicInteger();
        cluster.await("proposals of " + member + " are committed", () -> {
            if (!proposals.stream().allMatch(CompletableFuture::isDone)) {
                return false;
            }
            done.addAndGet((int) proposals.stream()
                    .takeWhile(proposal -> !proposal.isCompletedExceptionally())
                    .count());
            proposals.clear();
            commands.stream()
                    .skip(done.get())
                    .limit(PIPELINED)
                    .forEach(command -> proposals.add(cluster.log(member).propose(Bytes.utf8(command))));
            return done.get() == commands.size();
        });
    }

    private static List<String> commands(String name, int count) {
        List<String> commands = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            commands.add(name + "-" + i);
        }
        return commands;
    }

    /// Waits until the members have applied everything that is currently committed, and checks that their commits
    /// are identical.
    private void awaitSame(Member... members) {
        long last = readUntilAnswered(members[0]);
        cluster.await(
                "all nodes have applied all commits",
                () -> Arrays.stream(members)
                        .allMatch(member -> cluster.state(member).appliedIndex() >= last));
        for (Member member : members) {
            assertThat(tape(member, last)).as("on %s", member).isEqualTo(tape(members[0], last));
        }
    }

    private List<Commit> tape(Member member, long upTo) {
        return cluster.state(member).upTo(upTo).tape();
    }

    private long readUntilAnswered(Member member) {
        return untilSuccess("the read", () -> cluster.log(member).readIndex());
    }

    private Member leader() {
        List<Member> found = new ArrayList<>();
        cluster.await("there is a leader", () -> {
            found.clear();
            for (Member member : cluster.founders()) {
                if (cluster.log(member).status().role() == ConsensusStatus.RaftRole.LEADER
                        && cluster.log(member).status().hasQuorum()) {
                    found.add(member);
                }
            }
            return found.size() == 1;
        });
        return found.getFirst();
    }

    private List<Member> followers() {
        Member leader = leader();
        return cluster.founders().stream()
                .filter(member -> !member.equals(leader))
                .toList();
    }

    @Test
    void allNodesSeeTheSameCommitsInTheSameOrder() {
        List<CompletableFuture<Long>> proposals = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            Member member = cluster.founders().get(i % 3);
            proposals.add(cluster.log(member).propose(Bytes.utf8("command " + i)));
        }
        cluster.awaitEnded("the proposals", proposals);
        for (int i = 0; i < proposals.size(); i++) {
            if (proposals.get(i).isCompletedExceptionally()) {
                proposeUntilCommitted(cluster.founders().get(i % 3), "command " + i);
            }
        }
        awaitSame(one, two, three);
        assertThat(cluster.state(one).tape())
                .extracting(Commit::logIndex)
                .isSorted()
                .doesNotHaveDuplicates();
        assertThat(cluster.state(one).commands())
                .contains("founded")
                .containsAll(commands("command ", 60).stream()
                        .map(text -> text.replace("-", ""))
                        .toList());
    }

    @Test
    void successfulProposalIsInTheLogAtTheReturnedIndex() {
        for (Member member : cluster.founders()) {
            long logIndex = proposeUntilCommitted(member, "of " + member.node());
            awaitSame(one, two, three);
            assertThat(cluster.state(one).tape())
                    .filteredOn(commit -> commit.logIndex() == logIndex)
                    .extracting(commit -> commit.command().toUtf8())
                    .containsExactly("of " + member.node());
        }
    }

    /// The large commands must also survive a restart, in which all nodes read their logs again.
    @Test
    void raftLogAcceptsCommandsOnlyUpToTheMaximumSize() throws IOException {
        Member leader = leader();
        Member follower = followers().getFirst();
        List<String> taken = new ArrayList<>();
        for (int bytes : List.of(Limits.COMMAND_BYTES_MAX - 1, Limits.COMMAND_BYTES_MAX)) {
            taken.add("x".repeat(bytes));
            proposeUntilCommitted(follower, taken.getLast());
        }
        for (Member member : List.of(leader, follower)) {
            Bytes tooLarge = Bytes.utf8("x".repeat(Limits.COMMAND_BYTES_MAX + 1));
            assertThat(cluster.ended("the proposal", cluster.log(member).propose(tooLarge)))
                    .isCompletedExceptionally();
        }
        assertThat(leader()).as("the leader did not step down").isEqualTo(leader);
        for (Member member : cluster.founders()) {
            cluster.stop(member);
        }
        for (Member member : cluster.founders()) {
            cluster.start(member);
        }
        proposeUntilCommitted(one, "afterwards");
        awaitSame(one, two, three);
        assertThat(cluster.state(one).commands()).containsAll(taken).contains("afterwards");
    }

    @Test
    void proposalsOfOneNodeAreCommittedInOrder() {
        List<CompletableFuture<Long>> proposals = new ArrayList<>();
        for (int i = 0; i < 150; i++) {
            for (Member member : cluster.founders()) {
                proposals.add(cluster.log(member).propose(Bytes.utf8(member.node() + "-" + i)));
            }
        }
        proposals.forEach(
                proposal -> assertThat(cluster.ended("a proposal", proposal)).isCompleted());
        awaitSame(one, two, three);
        for (Member member : cluster.founders()) {
            assertThat(cluster.state(one).commands())
                    .filteredOn(command -> command.startsWith(member.node().value()))
                    .containsExactlyElementsOf(commands(member.node().value(), 150));
        }
    }

    @Test
    void readIndexIncludesTheLastCommitOnEveryNode() {
        for (Member writer : cluster.founders()) {
            long logIndex = proposeUntilCommitted(writer, "of " + writer.node());
            for (Member reader : cluster.founders()) {
                CompletableFuture<Long> read =
                        cluster.ended("the read", cluster.log(reader).readIndex());
                assertThat(read.join()).isGreaterThanOrEqualTo(logIndex);
            }
        }
    }

    @Test
    void proposalsAndReadsFailWithoutAMajority() throws IOException {
        Member alone = leader();
        for (Member other : followers()) {
            cluster.stop(other);
        }
        List<Commit> before = cluster.state(alone).tape();
        CompletableFuture<Long> proposal = cluster.log(alone).propose(Bytes.utf8("to nobody"));
        CompletableFuture<Long> read = cluster.log(alone).readIndex();
        assertThat(cluster.ended("the proposal", proposal)).isCompletedExceptionally();
        assertThat(cluster.ended("the read", read)).isCompletedExceptionally();
        cluster.await(
                "the isolated node reports that it has no quorum",
                () -> !cluster.log(alone).status().hasQuorum());
        assertThat(cluster.state(alone).tape()).isEqualTo(before);

        for (Member other : cluster.founders()) {
            if (!other.equals(alone)) {
                cluster.start(other);
            }
        }
        // The failed proposal may have been committed after all. Proposing it again does no harm.
        proposeUntilCommitted(alone, "to nobody");
        awaitSame(one, two, three);
        assertThat(cluster.state(alone).commands().stream().distinct())
                .containsExactlyInAnyOrder("founded", "to nobody");
    }

    /// A recent confirmation by the majority does not prove that a node is still the leader, because the other
    /// nodes may have elected a new leader since then.
    @Test
    void readFailsWithoutMajorityEvenRightAfterASuccessfulRead() throws IOException {
        Member alone = leader();
        readUntilAnswered(alone);
        readUntilAnswered(alone);
        for (Member other : followers()) {
            cluster.stop(other);
        }
        CompletableFuture<Long> read = cluster.log(alone).readIndex();
        assertThat(cluster.ended("the read", read)).isCompletedExceptionally();
    }

    @Test
    void followersKeepCommittingAfterTheLeaderStops() throws IOException {
        Member old = leader();
        List<Member> others = followers();
        cluster.stop(old);
        proposeUntilCommitted(others.get(0), "without it");
        cluster.start(old);
        awaitSame(others.get(0), others.get(1), old);
        assertThat(cluster.state(old).commands()).contains("without it");
    }

    @Test
    void restartedNodeReceivesMissedCommits() throws IOException {
        Member away = followers().getFirst();
        Member here = leader();
        cluster.stop(away);
        proposeAll(here, commands("missed", 20));
        cluster.start(away);
        awaitSame(here, away);
        assertThat(cluster.state(away).commands()).containsAll(commands("missed", 20));
    }

    @Test
    void commitsAreNotAppliedTwiceAfterAClusterRestart() throws IOException {
        proposeAll(one, commands("seen", 20));
        awaitSame(one, two, three);
        List<Commit> before = cluster.state(one).tape();
        for (Member member : cluster.founders()) {
            cluster.stop(member);
        }
        cluster.start(one);
        cluster.startFrom(two, before.get(10).logIndex());
        cluster.startFrom(three, 0);
        proposeUntilCommitted(one, "after");
        awaitSame(one, two, three);
        assertThat(cluster.state(one).tape()).startsWith(before.toArray(Commit[]::new));
        assertThat(cluster.state(one).repeated()).isGreaterThanOrEqualTo(21);
    }

    @Test
    void nodeThatWasOfflineDuringCompactionReceivesASnapshot() throws IOException {
        Member away = followers().getFirst();
        cluster.stop(away);
        Member here = leaderAmongRunning(away);
        // These commands make the snapshot larger than the maximum size of a message between nodes.
        proposeAll(here, commands("large".repeat(180_000), 6));
        proposeAll(here, commands("many", MORE_THAN_THE_LOG_KEEPS));
        for (Member member : cluster.founders()) {
            if (!member.equals(away)) {
                awaitCompacted(member, here);
            }
        }
        cluster.start(away);
        awaitSame(here, away);
        assertThat(cluster.state(away).installed()).isEqualTo(1);
        proposeUntilCommitted(away, "back again");
        awaitSame(one, two, three);
    }

    @Test
    void logIsNotCompactedUntilTheAppliedStateIsDurable() throws IOException {
        cluster.state(two).refuseSyncPoints();
        // The commands are proposed in small batches, because a node that falls behind the leader's log would
        // receive a snapshot.
        List<String> commands = commands("many", MORE_THAN_THE_LOG_KEEPS);
        for (int from = 0; from < commands.size(); from += FEWER_THAN_THE_LOG_KEEPS) {
            proposeAll(one, commands.subList(from, from + FEWER_THAN_THE_LOG_KEEPS));
            awaitSame(one, two);
        }
        awaitCompacted(one, one);
        awaitSame(one, two, three);
        assertThat(cluster.log(two).status().snapshotIndex()).isEqualTo(-1);
        assertThat(cluster.firstKeptIndex(two)).isLessThanOrEqualTo(1);

        // After the restart, the node replays enough entries to trigger a snapshot. The node's state is ahead
        // of the replay, because the state was preserved across the restart.
        cluster.stop(two);
        cluster.start(two);
        awaitCompacted(two, two);
        awaitSame(one, two, three);
    }

    @Test
    void raftLogRefusesAnEmptyCommand() {
        for (Member member : cluster.founders()) {
            assertThat(cluster.ended("the proposal", cluster.log(member).propose(Bytes.EMPTY)))
                    .isCompletedExceptionally();
        }
        awaitSame(one, two, three);
        assertThat(cluster.state(one).commands()).containsOnly("founded");
    }

    @Test
    void nodeRestoresItsLostStateMachineFromALocalSnapshot() throws IOException {
        proposeAll(one, commands("many", MORE_THAN_THE_LOG_KEEPS));
        awaitCompacted(two, one);
        cluster.stop(two);
        cluster.startFrom(two, 0);
        proposeUntilCommitted(one, "after");
        awaitSame(one, two, three);
        assertThat(cluster.state(two).installed()).isEqualTo(1);
    }

    @Test
    void idleClusterKeepsWorkingAfterTheRaftLogIsCompacted() throws IOException {
        Member away = followers().getFirst();
        cluster.stop(away);
        Member here = leaderAmongRunning(away);
        long secret = proposeUntilCommitted(here, "secret");
        List<Member> running = cluster.founders().stream()
                .filter(member -> !member.equals(away))
                .toList();
        awaitSame(running.toArray(Member[]::new));
        for (Member member : running) {
            cluster.await(
                    "the log of " + member + " is discarded",
                    () -> cluster.log(member).discardUpTo(secret));
            assertThat(cluster.firstKeptIndex(member)).isGreaterThan(secret);
        }
        cluster.stop(here);
        cluster.start(here);
        cluster.start(away);
        proposeUntilCommitted(away, "afterwards");
        awaitSame(one, two, three);
        assertThat(cluster.state(away).installed()).isEqualTo(1);
    }

    /// Waits until the member has compacted its log. Keeps proposing commands during the wait, because a finished
    /// snapshot takes effect only with the next entry.
    private void awaitCompacted(Member member, Member writer) {
        cluster.await("the log of " + member + " is compacted", () -> {
            var _ = cluster.ended("one more", cluster.log(writer).propose(Bytes.utf8("one more")));
            return cluster.log(member).status().snapshotIndex() > SNAPSHOT_TRIGGER_ENTRIES
                    && cluster.firstKeptIndex(member) > SNAPSHOT_TRIGGER_ENTRIES;
        });
    }

    private Member leaderAmongRunning(Member away) {
        return cluster.founders().stream()
                .filter(member -> !member.equals(away))
                .filter(member -> cluster.log(member).status().role() == ConsensusStatus.RaftRole.LEADER)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void memberOfAnIdleClusterCanBeReplaced() throws IOException {
        replaceAMember();
    }

    @Test
    void replacementNodeReceivesASnapshotIfTheLogWasCompacted() throws IOException {
        proposeAll(one, commands("many", MORE_THAN_THE_LOG_KEEPS));
        for (Member member : cluster.founders()) {
            awaitCompacted(member, one);
        }
        assertThat(cluster.state(replaceAMember()).installed()).isEqualTo(1);
    }

    private Member replaceAMember() throws IOException {
        Member lost = followers().getFirst();
        Member here = leader();
        List<Member> staying = cluster.founders().stream()
                .filter(member -> !member.equals(lost))
                .toList();
        cluster.stop(lost);
        change(here, lost, Standing.GONE);
        Member fresh = cluster.withNewStore(lost);
        cluster.start(fresh);
        List<Member> after = new ArrayList<>(staying);
        after.add(fresh);
        change(here, fresh, Standing.LEARNER);
        change(here, fresh, Standing.VOTER);
        cluster.await(
                "all nodes know the new members",
                () -> after.stream()
                        .allMatch(member -> cluster.log(member)
                                        .members()
                                        .voters()
                                        .containsAll(after)
                                && !cluster.log(member).members().voters().contains(lost)));
        proposeUntilCommitted(fresh, "of the new store");
        awaitSame(staying.get(0), staying.get(1), fresh);
        assertThat(cluster.state(fresh).commands()).startsWith("founded").endsWith("of the new store");
        return fresh;
    }

    private void change(Member at, Member changed, Standing standing) {
        MemberChange change = new MemberChange(changed, standing);
        assertThat(cluster.ended("the change of members", cluster.log(at).change(change)))
                .isCompleted();
    }

    /// A node that installs a snapshot briefly has no member list, and therefore asks to be admitted again.
    @Test
    void voterRemainsAVoterAfterAskingToBecomeALearner() {
        Member here = leader();
        change(here, followers().getFirst(), Standing.LEARNER);
        assertThat(cluster.log(here).members().voters()).containsExactlyInAnyOrderElementsOf(cluster.founders());
    }

    @Test
    void leadershipCanBeTransferred() {
        Member next = followers().getFirst();
        CompletableFuture<Void> handed = cluster.log(one).transferLeadership(next);
        assertThat(cluster.ended("the transfer", handed)).isCompleted();
        cluster.await(
                "all nodes know the new leader",
                () -> cluster.founders().stream()
                        .allMatch(member ->
                                next.node().equals(cluster.log(member).status().leader())));
        proposeUntilCommitted(one, "after");
        awaitSame(one, two, three);
    }
}
