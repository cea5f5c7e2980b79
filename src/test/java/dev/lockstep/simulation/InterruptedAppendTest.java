package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A node is killed in the middle of an append to a small file, whose content travels in the Raft log. After its
/// restart, the node gets a snapshot instead of that log entry. It must still recognize the partial line as its
/// own, whether or not the file has grown further in the meantime.
final class InterruptedAppendTest {
    private static final int WRITER = 1;
    private static final int RECEIVER = 2;
    private static final String LOG = "app.log";
    private static final int SNAPSHOT_EVERY = 10;

    @TempDir
    private Path snapshots;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void partialLineIsNoEditIfTheNodeCatchesUpFromASnapshot(boolean growsFurther) {
        Scenario scenario = new Scenario()
                .withSnapshotEvery(SNAPSHOT_EVERY)
                .save(WRITER, LOG)
                .pause(10_000)
                .then(new Happening.KilledWhileAppending(RECEIVER))
                .append(WRITER, LOG)
                .pause(2_000);
        if (growsFurther) {
            scenario.append(WRITER, LOG).pause(2_000);
        }
        for (int save = 0; save < 2 * SNAPSHOT_EVERY; save++) {
            scenario.save(WRITER, "other").pause(500);
        }
        Simulation.Ending ending =
                scenario.then(new Happening.Started(RECEIVER)).run(snapshots);

        assertThat(ending.violations()).isEmpty();
        assertThat(ending.deaths()).isOne();
        assertThat(ending.paths()).containsExactlyInAnyOrder(RelativePath.of(LOG), RelativePath.of("other"));
    }
}
