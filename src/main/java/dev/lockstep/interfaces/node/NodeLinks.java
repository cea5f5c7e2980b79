package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.survey.LinkSurvey;
import dev.lockstep.interfaces.node.config.RateLimits;
import dev.lockstep.replication.transfer.Transfer;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/// Applies the bandwidth limits to the network links between this node and its peers, and reports the state of
/// these links. Thread-safe.
public final class NodeLinks {
    private static final Duration LOST_LATELY = Duration.ofSeconds(45);

    private final NetworkLinks lines;
    private final LinkSurvey survey;
    private final Members members;
    private final Transfer transfer;
    private final Supplier<RateLimits> limits;

    NodeLinks(NetworkLinks lines, LinkSurvey survey, Members members, Transfer transfer, Supplier<RateLimits> limits) {
        this.lines = lines;
        this.survey = survey;
        this.members = members;
        this.transfer = transfer;
        this.limits = limits;
    }

    public LinkSurvey survey() {
        return survey;
    }

    /// Creates the links to the peers. Tests set the system property `lockstep.nearNanos` so that all peers are
    /// treated as remote (high-latency).
    static NetworkLinks real() {
        long nearNanos = Long.getLong("lockstep.nearNanos", NetworkLinks.NEAR.toNanos());
        return new NetworkLinks(System::nanoTime, Duration.ofNanos(nearNanos));
    }

    Optional<Duration> round() {
        RateLimits now = limits.get();
        lines.sending().set(now.send());
        lines.receiving().set(now.receive());
        return survey.round();
    }

    /// Answers a peer's request for file contents. The send rate limit applies only to remote (high-latency)
    /// peers.
    Bytes serveContent(Caller caller, String method, Bytes request) throws IOException {
        boolean isLimited = lines.sending().isSet()
                && members.all().stream()
                        .anyMatch(member -> caller.store().equals(Optional.of(member.store()))
                                && lines.to(member.node()).isFar());
        return isLimited ? transfer.serveFar(method, request) : transfer.serve(method, request);
    }

    /// Returns the number of bytes that were fetched from peers; see [Transfer#fetchedBytes].
    public long fetchedBytes() {
        return transfer.fetchedBytes();
    }

    /// Returns whether a call that carried file contents has recently timed out because the peer did not respond.
    public boolean hasRecentCallTimeout() {
        return lines.wasCallLostWithin(LOST_LATELY);
    }

    /// Returns whether any bytes of a response have arrived from the peer within the given time.
    public boolean hasAnswered(NodeId peer, Duration time) {
        return lines.to(peer).hasAnsweredWithin(time);
    }
}
