package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Lets [SimulatedMirror]s follow the logs of simulated clusters. `-Dlockstep.seeds=N` sets the number of
/// clusters.
final class MirrorSimulationTest {
    private static final long CLUSTERS = Long.getLong("lockstep.seeds", Effort.of(20, 40, 1_000));
    private static final int MIRRORS = 5;
    private static final List<Routine> ROUTINES = List.of(Routine.values());

    @Test
    void copyEqualsTheCatalogAtItsLogIndexDespiteCrashes(@TempDir Path snapshots) throws IOException {
        Soak.silence();
        long crashes = 0;
        for (long seed = 1; seed <= CLUSTERS; seed++) {
            Routine routine = ROUTINES.get((int) (seed / 2 % ROUTINES.size()));
            Script script = seed % 2 == 0 ? routine.write(seed) : Soak.script(seed);
            SimulatedLog log = Simulation.played(script, Files.createDirectory(snapshots.resolve("" + seed)), null)
                    .log();
            for (int number = 0; number < MIRRORS; number++) {
                try {
                    crashes += new SimulatedMirror(log, seed * MIRRORS + number).run();
                } catch (AssertionError | IOException violation) {
                    throw new AssertionError("seed " + seed + ", mirror " + number + ": " + violation, violation);
                }
            }
        }
        assertThat(crashes).isGreaterThan(CLUSTERS * MIRRORS);
    }
}
