package dev.lockstep.simulation;

import static dev.lockstep.simulation.DatabaseOracle.at;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Tests the raise of the cluster's format during rolling upgrades. [SimulatedUpgrade] has the checks.
final class UpgradeSimulationTest {
    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void memberThatIsDownBeforeItsUpgradeHoldsTheFormatBack() {
        List<Script.Line> lines = List.of(
                at(1_000, new Happening.Killed(3, 0)),
                at(2_000, new Happening.Upgraded(1)),
                at(3_000, new Happening.Upgraded(2)),
                at(20_000, new Happening.Started(3)),
                at(40_000, new Happening.Upgraded(3)));

        Simulation simulation = Simulation.played(DatabaseOracle.script(1, lines), snapshots, null);

        assertThat(simulation.violations()).isEmpty();
        assertThat(simulation.machines())
                .extracting(machine -> new Catalog(machine.catalogStore()).clusterFormat())
                .containsOnly(CommandCodec.FORMAT);
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void formatIsRaisedAfterTheLastUpgradeDespiteFaults(long seed) {
        Script script = SimulatedUpgrade.addedTo(Soak.withoutStreams(seed));

        assertThat(Simulation.run(script, snapshots, null).violations()).isEmpty();
    }
}
