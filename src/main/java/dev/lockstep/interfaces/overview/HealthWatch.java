package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.status.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Polls the members while no client does, for the log and the metrics. One thread calls [#round].
final class HealthWatch {
    private static final long CALM_NANOS = Duration.ofSeconds(15).toNanos();
    private static final long TROUBLED_NANOS = Duration.ofSeconds(5).toNanos();

    private final Node node;
    private final ClusterOverview overview;
    private final FindingLog log = new FindingLog();
    private final SimilarNames similar = new SimilarNames();
    private long polledNanos = System.nanoTime();
    private long pauseMillis = 100;
    private boolean isTroubled;
    private volatile long leaderNanos = polledNanos;
    private volatile boolean isPollWanted;
    private volatile List<Finding> findings = List.of();

    HealthWatch(Node node, ClusterOverview overview) {
        this.node = node;
        this.overview = overview;
    }

    List<Finding> findings() {
        return findings;
    }

    /// Has even a reader poll all members, once.
    void pollOnce() {
        isPollWanted = true;
    }

    /// Returns the part of this node's report that needs observation over time.
    Wire.NodeReport report() {
        return Wire.NodeReport.newBuilder()
                .setLeaderlessMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - leaderNanos))
                .putAllConditions(similar.conditions())
                .build();
    }

    Optional<Duration> round() {
        long nowNanos = System.nanoTime();
        boolean hasLeader = node.hasQuorum();
        leaderNanos = hasLeader ? nowNanos : leaderNanos;
        boolean isDue = nowNanos - polledNanos > (isTroubled || !hasLeader ? TROUBLED_NANOS : CALM_NANOS);
        if (isDue) {
            polledNanos = nowNanos;
            judge(hasLeader && node.members().isReader(node.id()));
        }
        pauseMillis = Math.min(pauseMillis * 3 / 2, 1_000);
        return Optional.of(Duration.ofMillis(pauseMillis));
    }

    /// @param isLocal whether to judge only this node; otherwise, every reader would call every other reader
    private void judge(boolean isLocal) {
        boolean _ = node.read(view -> similar.update(view, System::nanoTime));
        Optional<ClusterFacts> facts = isLocal && !isPollWanted ? overview.ownFacts() : overview.factsInTime();
        isPollWanted = false;
        facts.map(ClusterView::of).ifPresent(view -> {
            findings = view.findings().stream()
                    .filter(one -> !isLocal || one.subject().equals(view.node()))
                    .toList();
            isTroubled = log.see(findings, isLocal ? List.of() : view.silent(), System.nanoTime());
        });
    }
}
