package dev.lockstep.interfaces.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.history.retention.Edited;
import dev.lockstep.interfaces.cli.text.CapturedLog;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated
final class EventLogTest {
    private static final Member A = member("a");
    private static final Member B = member("b");

    @AutoClose
    private final CapturedLog log = new CapturedLog();

    private final Catalog catalog = new Catalog(new MemoryStore());
    private boolean isCaughtUp = true;
    private final EventLog events = new EventLog(catalog, () -> isCaughtUp);

    @Test
    void onlyChangesOfTheLeaderAndTheMembersAreLogged() {
        see(1, List.of(A), List.of());
        see(1, List.of(A), List.of());
        see(1, List.of(A), List.of(B));
        see(1, List.of(A, B), List.of());
        see(2, List.of(B), List.of());
        assertThat(lines())
                .containsExactly(
                        "the node is connected to its cluster leader=a term=1 members=[a]",
                        "a member was added node=b role=learner",
                        "a member has a new role node=b role=voter",
                        "the cluster has a new leader leader=b term=2",
                        "a member has left node=a");
    }

    @Test
    void burstOfConflictsIsSummarized() {
        for (int i = 1; i <= 21; i++) {
            Change put = new Change.Put(
                    new EntryPath(List.of(), Name.of("f")),
                    Optional.empty(),
                    Revision.NONE,
                    new Content.File(Edited.digest("v" + i), 3),
                    new Attributes(0644, 0));
            apply(new Command.Propose(
                    new Proposal(new OperationId(new NodeId("n" + i), 1, 1), List.of(put), List.of())));
        }
        events.summarize();
        events.summarize();
        assertThat(lines())
                .hasSize(6)
                .allMatch(line -> line.startsWith("a conflict copy was created path=f (conflict"));
        assertThat(lines().getLast()).endsWith("omitted=14");
    }

    @Test
    void replayedAndIgnoredCredentialsAreNotLogged() {
        isCaughtUp = false;
        grant("replayed", "one");
        isCaughtUp = true;
        grant("ignored", "one");
        grant("ci", "two");
        apply(new Command.SetCredential("ci", Optional.empty()));
        assertThat(lines())
                .containsExactly(
                        "all servers now accept a credential name=ci role=admin",
                        "all servers now reject a credential name=ci");
    }

    @Test
    void erasureIsLoggedOnceAndWithoutItsPath() {
        Erasure erasure = new Erasure(new HistoryRecord.Signature(A.node(), 1), "ann", List.of(), 0);
        Command order = new Command.ChangeHistory(
                new HistoryCommand.OrderErasure(0, new ErasureTarget(RelativePath.of("private"), 0, 0), erasure));
        apply(order);
        apply(order);
        assertThat(lines()).containsExactly("an erasure has started by=ann node=a");
    }

    private List<String> lines() {
        return log.of(EventLog.class).stream()
                .map(line -> line.replace("\"", ""))
                .toList();
    }

    private void grant(String name, String secret) {
        apply(new Command.SetCredential(
                name, Optional.of(new ClusterCredential(name, "admin", Edited.digest(secret), Optional.empty()))));
    }

    private void apply(Command command) {
        Bytes bytes = Commands.encode(command);
        events.applied(catalog.apply(catalog.appliedIndex() + 1, bytes), bytes);
    }

    private void see(long term, List<Member> voters, List<Member> learners) {
        events.see(
                new ConsensusStatus(
                        ConsensusStatus.RaftRole.FOLLOWER, voters.getFirst().node(), term, 0, 0, 0, true, List.of()),
                new MemberList(0, voters, learners));
    }

    private static Member member(String name) {
        return new Member(new NodeId(name), new StoreId(name.repeat(32)), new Address("127.0.0.1", 1));
    }
}
