package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.members.Departure;
import dev.lockstep.history.retention.HistoryKeeper;
import dev.lockstep.history.retention.HolderCount;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.PeerLink;
import dev.lockstep.replication.transfer.Transfer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/// Checks whether a voter can leave the cluster safely. Asks each server which file contents would have too few
/// copies without that voter. This class also answers such requests from other nodes. Thread-safe.
public final class HolderSurvey implements Departure.Survey {
    public static final String WITHOUT = Transfer.PREFIX + "without";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final NodeId self;
    private final PeerLink link;
    private final ContentSearch search;
    private final HistoryKeeper keeper;

    public HolderSurvey(NodeId self, PeerLink link, ContentSearch search, HistoryKeeper keeper) {
        this.self = self;
        this.link = link;
        this.search = search;
        this.keeper = keeper;
    }

    @Override
    public Set<NodeId> answering(List<NodeId> voters) {
        return search.answering(voters);
    }

    @Override
    public Departure.Holdings without(NodeId leaving, NodeId server) throws InterruptedException {
        Bytes request = Bytes.utf8(leaving.value());
        try {
            Bytes answer = server.equals(self)
                    ? serve(request)
                    : Futures.await(link.call(server, WITHOUT, request, TIMEOUT), TIMEOUT);
            Wire.Holdings one = Messages.decode(Wire.Holdings.parser(), answer);
            return new Departure.Holdings(one.getLogIndex(), one.getFew(), one.getLast(), one.getLastFilesList());
        } catch (IOException unanswered) {
            return Departure.Holdings.UNKNOWN;
        }
    }

    /// Answers a peer's [#WITHOUT] request, which names the voter that wants to leave.
    public Bytes serve(Bytes request) {
        HolderCount count = keeper.holdersWithout(new NodeId(request.toUtf8()));
        return Messages.encode(Wire.Holdings.newBuilder()
                .setLogIndex(count.logIndex())
                .setFew(count.few())
                .setLast(count.leaving().count())
                .addAllLastFiles(count.leaving().some())
                .build());
    }
}
