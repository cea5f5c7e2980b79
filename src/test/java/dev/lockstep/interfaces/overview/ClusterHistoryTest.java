package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ClusterHistoryTest {
    private static MemberFacts server(String node, long completeSince, long deletedSince, String limit) {
        return server(
                node,
                Wire.NodeReport.newBuilder()
                        .setReach(Wire.NodeReport.Reach.newBuilder()
                                .setCompleteSince(completeSince)
                                .setDeletedSince(deletedSince)
                                .setPrunedEarlyBy(limit))
                        .build());
    }

    private static MemberFacts server(String node, Wire.NodeReport report) {
        return new MemberFacts(
                node,
                new Address("10.0.0.1", 8001),
                true,
                true,
                0,
                report,
                MemberFacts.Speed.NONE,
                0,
                new MemberFacts.Motion(false, 0));
    }

    @Test
    void clusterReportsTheMinimumVersionRetentionPeriodAcrossAllServers() {
        List<MemberFacts> members = List.of(
                server("web1", 30, 10, ""), server("web2", 25, 20, "history-bytes"), server("witness", 90, 90, ""));
        ClusterFacts facts = new ClusterFacts(
                "web1",
                100,
                "/srv/shared",
                0,
                0,
                0,
                0,
                List.of(),
                members,
                Optional.of("witness"),
                Set.of(),
                List.of("web1"));

        ClusterHistory history = ClusterHistory.of(facts.withoutReasons());

        assertThat(history.completeSince()).isEqualTo(30);
        assertThat(history.deletedSince()).isEqualTo(20);
        assertThat(history.warnings())
                .satisfiesExactly(
                        pruned -> assertThat(pruned).contains("on web2, because the limit history-bytes"),
                        erasing -> assertThat(erasing).startsWith("An erasure is not finished on web1."));
    }

    private static ClusterHistory withGoneVersions(long untilMillis) {
        Wire.NodeReport.Reach.Builder reach =
                Wire.NodeReport.Reach.newBuilder().setGoneVersions(7).setGoneUntil(untilMillis);
        List<MemberFacts> members = List.of(
                server("web1", 30, 10, ""),
                server("web2", Wire.NodeReport.newBuilder().setReach(reach).build()));
        return ClusterHistory.of(new ClusterFacts(
                "web1", 100, "/srv/shared", 0, 0, 0, 0, List.of(), members, Optional.empty(), Set.of(), List.of()));
    }

    @Test
    void missingVersionsAreReportedUnlessPruningExplainsThem() {
        assertThat(withGoneVersions(30).warnings()).isEmpty();
        ClusterHistory history = withGoneVersions(50);
        assertThat(history.warnings()).singleElement().asString().startsWith("7 old versions cannot be restored");
        assertThat(history.completeSince()).isEqualTo(50);
    }
}
