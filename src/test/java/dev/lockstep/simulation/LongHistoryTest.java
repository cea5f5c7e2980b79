package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.retention.HolderCount;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a history that has more records than a node reads in one batch.
final class LongHistoryTest {
    private static final int FILES = 300;

    private final List<Script.Line> lines = new ArrayList<>();

    /// Before a member is removed, the servers count how many copies of each file exist. The removal waits only
    /// 20 seconds for the result. The background task must finish counting in one round, because each round also
    /// spends half a second on copying files.
    @Test
    void fileReplicasAreCountedInOnePassBeforeAMemberIsRemoved(@TempDir Path snapshots) {
        acts(1, new UserStep.MakeDirectories(RelativePath.of("d")));
        for (int i = 1; i <= FILES; i++) {
            acts(1, new UserStep.Open(i, RelativePath.of("d/f" + i), UserStep.Opening.TRUNCATE));
            acts(1, new UserStep.Write(i, i, 1));
            acts(1, new UserStep.Close(i));
        }
        acts(10, new UserStep.RemoveTree(RelativePath.of("d")));
        Setting setting = new Setting(2, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);
        Simulation simulation = Simulation.played(new Script(setting, lines), snapshots, null);

        HolderCount count = Objects.requireNonNull(simulation.machine(1).process())
                .upkeep()
                .firstCountWithout(simulation.machine(3).member().node());

        assertThat(count.isComplete()).isTrue();
    }

    private void acts(int atSeconds, UserStep step) {
        lines.add(new Script.Line(TimeUnit.SECONDS.toNanos(atSeconds), new Happening.Acts(1, step, 0)));
    }
}
