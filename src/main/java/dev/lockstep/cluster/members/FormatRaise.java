package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Raises the cluster's format ([Catalog#clusterFormat]) to the newest format of this version, once every member
/// can read it. Only one thread may call [#round], which never blocks.
///
/// The leader asks the members one after the other, including the readers and the learners. An attempt ends at
/// the first member that does not answer or reads only an older format. The next attempt begins with that member,
/// so waiting for an upgrade costs one call per round. No answer is kept for a later attempt, because a member may
/// be downgraded until the format is raised.
public final class FormatRaise {
    private static final Duration PAUSE = Duration.ofMillis(250);
    private static final Logger log = LoggerFactory.getLogger(FormatRaise.class);

    private final NodeId self;
    private final Consensus consensus;
    private final Catalog catalog;
    private final Function<NodeId, CompletableFuture<Integer>> readableFormat;
    private CompletableFuture<Void> attempt = CompletableFuture.completedFuture(null);
    private volatile @Nullable Member lastAsked;

    /// @param readableFormat asks a member for the newest format that it can read. The future must fail if the
    ///     member does not answer in time
    public FormatRaise(
            NodeId self,
            Consensus consensus,
            Catalog catalog,
            Function<NodeId, CompletableFuture<Integer>> readableFormat) {
        this.self = self;
        this.consensus = consensus;
        this.catalog = catalog;
        this.readableFormat = readableFormat;
    }

    /// @return the pause before the next round, or empty once the cluster has the newest format
    public Optional<Duration> round() {
        if (catalog.clusterFormat() >= CommandCodec.FORMAT) {
            return Optional.empty();
        }
        if (attempt.isDone() && consensus.status().role() == ConsensusStatus.RaftRole.LEADER) {
            List<Member> members = consensus.members().all();
            attempt = allRead(members)
                    .thenCompose(isRead ->
                            isRead && members.equals(consensus.members().all())
                                    ? raise()
                                    : CompletableFuture.completedFuture(null));
        }
        return Optional.of(PAUSE);
    }

    private CompletableFuture<Boolean> allRead(List<Member> members) {
        Member first = lastAsked;
        List<Member> peers = members.stream()
                .filter(member -> !member.node().equals(self))
                .sorted(Comparator.comparing(member -> !member.equals(first)))
                .toList();
        CompletableFuture<Boolean> allRead = CompletableFuture.completedFuture(true);
        for (Member peer : peers) {
            allRead = allRead.thenCompose(isRead -> isRead ? reads(peer) : CompletableFuture.completedFuture(false));
        }
        return allRead;
    }

    private CompletableFuture<Boolean> reads(Member peer) {
        lastAsked = peer;
        return readableFormat.apply(peer.node()).thenApply(format -> format >= CommandCodec.FORMAT);
    }

    private CompletableFuture<Void> raise() {
        return consensus
                .propose(CommandCodec.encode(new Command.RaiseFormat(), CommandCodec.FORMAT))
                .thenAccept(logIndex -> log.atInfo()
                        .addKeyValue("format", CommandCodec.FORMAT)
                        .addKeyValue("logIndex", logIndex)
                        .log("the cluster's format was raised, because all members support it"));
    }
}
