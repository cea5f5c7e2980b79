package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.link.PeerLines;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.survey.LineSurvey;
import dev.lockstep.interfaces.node.config.RateLimits;
import dev.lockstep.replication.transfer.Transfer;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/// Joins the lines of a node with its settings, its transfers and its status. Thread-safe.
public final class NodeLines {
    private static final Duration LOST_LATELY = Duration.ofSeconds(45);

    private final PeerLines lines;
    private final LineSurvey survey;
    private final Members members;
    private final Transfer transfer;
    private final Supplier<RateLimits> limits;

    NodeLines(PeerLines lines, LineSurvey survey, Members members, Transfer transfer, Supplier<RateLimits> limits) {
        this.lines = lines;
        this.survey = survey;
        this.members = members;
        this.transfer = transfer;
        this.limits = limits;
    }

    /// Tests make all peers far by the property.
    static PeerLines real() {
        long nearNanos = Long.getLong("lockstep.nearNanos", PeerLines.NEAR.toNanos());
        return new PeerLines(System::nanoTime, Duration.ofNanos(nearNanos));
    }

    Optional<Duration> round() {
        RateLimits now = limits.get();
        lines.sending().set(now.send());
        lines.receiving().set(now.receive());
        return survey.round();
    }

    /// Answers a call for contents.
    Bytes serveContent(Caller caller, String method, Bytes request) throws IOException {
        boolean isLimited = lines.sending().isSet()
                && members.all().stream()
                        .anyMatch(member -> caller.store().equals(Optional.of(member.store()))
                                && lines.to(member.node()).isFar());
        return isLimited ? transfer.serveFar(method, request) : transfer.serve(method, request);
    }

    public LineSurvey survey() {
        return survey;
    }

    /// See [Transfer#fetchedBytes].
    public long fetchedBytes() {
        return transfer.fetchedBytes();
    }

    /// Whether a call with files has ended in silence lately.
    public boolean isCallingInVain() {
        return lines.wasCallLostWithin(LOST_LATELY);
    }

    /// Whether bytes of any answer of the peer have arrived within this time.
    public boolean hasAnswered(NodeId peer, Duration time) {
        return lines.to(peer).hasAnsweredWithin(time);
    }
}
