package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.effort.Effort;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A deployment tool unpacks each release on all servers simultaneously, although the servers replicate the
/// folder.
final class SameReleaseTest {
    private static final int RELEASES = 3;
    private static final int FILES = 6;

    @TempDir
    private Path snapshots;

    private final List<Script.Line> lines = new ArrayList<>();

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void identicalConcurrentWritesLeaveNoConflictCopy() {
        boolean wasAnyCopied = false;
        for (int seed = 0; seed < Effort.of(40, 400); seed++) {
            lines.clear();
            Random random = new Random(seed);
            for (int machine = 1; machine <= 3; machine++) {
                double atMillis = 700 + random.nextDouble() * 40;
                for (int release = 1; release <= RELEASES; release++) {
                    unpack(machine, release, atMillis + 40 * release, random);
                }
            }
            if (seed % 2 == 0) {
                happens(750 + random.nextDouble() * 150, new Happening.LeaderChanges(1 + random.nextInt(3)));
                happens(750 + random.nextDouble() * 150, new Happening.Killed(1 + random.nextInt(3), 0));
            }
            lines.sort((one, other) -> Long.compare(one.atNanos(), other.atNanos()));
            List<String> told = new ArrayList<>();
            Setting setting = new Setting(seed, 3, 1, false, Long.MAX_VALUE, 20_000_000, false);
            Simulation.Ending ending = Simulation.run(new Script(setting, lines), snapshots, told::add);
            assertThat(ending.violations()).as("seed " + seed).isEmpty();
            assertThat(ending.paths()).as("seed " + seed).hasSize(FILES);
            wasAnyCopied |= told.stream().anyMatch(line -> line.contains("(conflict node"));
        }
        assertThat(wasAnyCopied).isTrue();
    }

    private void unpack(int machine, int release, double atMillis, Random random) {
        double now = atMillis;
        for (int file = 1; file <= FILES; file++) {
            int slot = release * 100 + file;
            RelativePath path = RelativePath.of("f" + file);
            acts(now, machine, new UserStep.Open(slot, path, UserStep.Opening.TRUNCATE));
            acts(now, machine, new UserStep.Write(slot, slot, 2));
            acts(now, machine, new UserStep.Close(slot));
            now += random.nextDouble() * 6;
        }
    }

    private void acts(double atMillis, int machine, UserStep step) {
        happens(atMillis, new Happening.Acts(machine, step, 0));
    }

    private void happens(double atMillis, Happening happening) {
        lines.add(new Script.Line((long) (atMillis * 1e6), happening));
    }
}
