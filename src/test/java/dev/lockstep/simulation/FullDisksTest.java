package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests which old versions a cluster keeps when the disks of all servers fill up.
final class FullDisksTest {
    /// The number of lines of a file that is too large to travel in the Raft log, and so needs free space.
    private static final int LARGE = 4_500;

    private final List<Script.Line> lines = new ArrayList<>();

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void droppedVersionOfAGeneratedFileIsPrunedButTheLastVersionOfAFileIsKept() {
        saves(1_000, 1, "report", 1, 1);
        happens(2_000, new Happening.CutOff(3));
        saves(3_000, 1, "Thumbs.db", 2, 1);
        saves(3_000, 3, "Thumbs.db", 3, 1);
        happens(6_000, new Happening.Healed());
        saves(12_000, 1, "report", 4, 1);
        // The free space is just too small for a large file, so that pruning can help. The versions are older than
        // a minute, because a younger one may still be needed by a proposal.
        for (int machine = 1; machine <= 3; machine++) {
            happens(90_000, new Happening.DiskFills(machine, 35_000));
        }
        // Each node prunes when it has to store a file from another node.
        saves(91_000, 1, "large", 5, LARGE);
        saves(91_000, 2, "huge", 6, LARGE);
        happens(100_000, new Happening.Healed());
        Setting setting = new Setting(1, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);

        Simulation simulation = Simulation.played(new Script(setting, lines), snapshots, null);

        assertThat(simulation.violations()).isEmpty();
        assertThat(stored(simulation)).contains("0000001|").doesNotContain("0000003|");
    }

    /// Returns the texts of the files on all disks.
    private static Set<String> stored(Simulation simulation) {
        Set<String> texts = new HashSet<>();
        for (SimulatedMachine machine : simulation.machines()) {
            Oracle.eachFile(
                    machine.disk().top(),
                    RelativePath.ROOT,
                    (_, inode) -> texts.add(Ledger.text(Bytes.wrap(inode.bytes))));
        }
        return texts;
    }

    private void saves(long atMillis, int machine, String path, int token, int copies) {
        for (UserStep step : List.of(
                new UserStep.Open(1, RelativePath.of(path), UserStep.Opening.TRUNCATE),
                new UserStep.Write(1, token, copies),
                new UserStep.Close(1))) {
            happens(atMillis, new Happening.Acts(machine, step, 0));
        }
    }

    private void happens(long atMillis, Happening happening) {
        lines.add(new Script.Line(Duration.ofMillis(atMillis).toNanos(), happening));
    }
}
