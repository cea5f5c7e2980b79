package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.MemberList;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Logs what happens in the cluster: elections, changes of members and credentials, conflicts and erasures.
/// None of these is logged before the node has caught up, because an earlier run may have logged those commits.
///
/// One thread calls [#see], and the thread that applies commits calls [#applied].
final class EventLog {
    static final Duration SEE_EVERY = Duration.ofSeconds(1);
    static final Duration SUMMARIZE_EVERY = Duration.ofMinutes(1);
    private static final int BURST_RECORDS_MAX = 5;
    private static final Logger log = LoggerFactory.getLogger(EventLog.class);

    private final Catalog catalog;
    private final BooleanSupplier isCaughtUp;
    private final Burst conflicts = new Burst("a conflict copy was created");
    private final Burst elections = new Burst("the cluster has a new leader");
    private Map<NodeId, Membership> members = Map.of();
    private long term;

    private record Membership(String role, StoreId store) {}

    EventLog(Catalog catalog, BooleanSupplier isCaughtUp) {
        this.catalog = catalog;
        this.isCaughtUp = isCaughtUp;
    }

    static void started(NodeId node) {
        log.atInfo()
                .addKeyValue("node", node)
                .addKeyValue("version", Build.TEXT)
                .log("the node has started");
    }

    void see(ConsensusStatus status, MemberList list) {
        if (!isCaughtUp.getAsBoolean() || status.leader() == null) {
            return;
        }
        Map<NodeId, Membership> now = new TreeMap<>();
        list.all().forEach(one -> now.put(one.node(), new Membership(role(one, list), one.store())));
        if (members.isEmpty()) {
            leader(status).addKeyValue("members", now.keySet()).log("the node is connected to its cluster");
        } else {
            if (status.term() != term) {
                elections.add(leader(status));
            }
            logMembers(now);
        }
        members = now;
        term = status.term();
    }

    private static LoggingEventBuilder leader(ConsensusStatus status) {
        return log.atInfo().addKeyValue("leader", status.leader()).addKeyValue("term", status.term());
    }

    private static String role(Member member, MemberList list) {
        if (list.voters().contains(member)) {
            return list.servers().contains(member) ? "voter" : "witness";
        }
        return list.readers().contains(member) ? "reader" : "learner";
    }

    private void logMembers(Map<NodeId, Membership> now) {
        members.keySet().stream()
                .filter(node -> !now.containsKey(node))
                .forEach(node -> log.atInfo().addKeyValue("node", node).log("a member has left"));
        now.forEach((node, is) -> {
            Membership was = members.get(node);
            if (!is.equals(was)) {
                String change =
                        was == null ? "was added" : was.store().equals(is.store()) ? "has a new role" : "was replaced";
                log.atInfo()
                        .addKeyValue("node", node)
                        .addKeyValue("role", is.role())
                        .log("a member " + change);
            }
        });
    }

    void applied(Applied commit, Bytes command) {
        if (commit.result() != Result.APPLIED || !isCaughtUp.getAsBoolean()) {
            return;
        }
        if (commit.operation().isEmpty()) {
            CommandCodec.decode(command).ifPresent(decoded -> logCommand(decoded, commit.logIndex()));
        } else if (commit.entries().values().stream().anyMatch(Entry::isConflictCopy)) {
            catalog.read(view -> view.journal(commit.logIndex() - 1, 1)).stream()
                    .filter(line -> line.what() == JournalLine.What.CONFLICT)
                    .forEach(line -> conflicts.add(log.atInfo().addKeyValue("path", line.path())));
        }
    }

    /// The guards leave out the commands that the catalog has ignored.
    private void logCommand(Command command, long logIndex) {
        switch (command) {
            case Command.SetCredential(String name, var next)
            when next.isEmpty() -> log.atInfo().addKeyValue("name", name).log("all servers now reject a credential");
            case Command.SetCredential(String name, var next)
            when next.equals(catalog.read(
                    view -> view.credentials().withSecret(next.get().secret()))) ->
                log.atInfo()
                        .addKeyValue("name", name)
                        .addKeyValue("role", next.get().role())
                        .log("all servers now accept a credential");
            case Command.ChangeHistory(HistoryCommand.OrderErasure order)
            when catalog.read(Catalog.View::erasureProgress).orderIndex() == logIndex ->
                log.atInfo()
                        .addKeyValue("by", order.erasure().person())
                        .addKeyValue("node", order.erasure().by().node())
                        .log("an erasure has started");
            default -> {}
        }
    }

    /// Ends the current bursts. Any thread may call this.
    void summarize() {
        conflicts.end();
        elections.end();
    }

    /// Logs the first records of one kind at once, and the last one at the end, with the number of those between.
    private static final class Burst {
        private final String message;
        private long count;
        private @Nullable LoggingEventBuilder last;

        Burst(String message) {
            this.message = message;
        }

        synchronized void add(LoggingEventBuilder record) {
            if (++count <= BURST_RECORDS_MAX) {
                record.log(message);
            } else {
                last = record;
            }
        }

        synchronized void end() {
            if (last != null) {
                last.addKeyValue("omitted", count - BURST_RECORDS_MAX - 1).log(message);
            }
            last = null;
            count = 0;
        }
    }
}
