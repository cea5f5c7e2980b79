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

/// Several servers unpack the same release, and delete one of its directories soon afterwards. The creation of
/// some files is committed only after another server has already deleted the directory.
class DeletedEverywhereTest {
    private static final int SEEDS = Effort.of(40, 80, 2500);
    private static final int MACHINES = 3;
    private static final RelativePath DIRECTORY = RelativePath.of("app/only");

    @TempDir
    private Path snapshots;

    private final List<Script.Line> lines = new ArrayList<>();
    private Random random = new Random(0);

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void directoryDeletedOnAllServersDoesNotReappear() {
        for (int seed = 0; seed < SEEDS; seed++) {
            createAndDelete(seed);
            assertThat(paths(seed)).as("seed " + seed).containsExactly("app");
        }
    }

    @Test
    void newFileSurvivesWhenAllServersDeleteItsParentDirectory() {
        for (int seed = 0; seed < SEEDS; seed++) {
            double deletedAtMillis = createAndDelete(seed);
            create(deletedAtMillis + random.nextDouble() * 100, 1 + random.nextInt(MACHINES), "new");
            assertThat(paths(seed)).as("seed " + seed).contains("app/only/new");
        }
    }

    /// Builds a script in which every server creates the directory and deletes it again.
    ///
    /// @return the time in milliseconds at which the last server deletes the directory
    private double createAndDelete(int seed) {
        random = new Random(seed);
        lines.clear();
        does(700, 1, new UserStep.MakeDirectories(DIRECTORY.parent()));
        lines.add(new Script.Line(2_000_000_000, new Happening.Weather(true)));
        int withinMillis = 1 + random.nextInt(300);
        int pauseMillis = random.nextInt(400);
        double lastMillis = 0;
        for (int machine = 1; machine <= MACHINES; machine++) {
            double createdAtMillis = 3000 + random.nextDouble() * withinMillis;
            create(createdAtMillis, machine, "x");
            double deletedAtMillis =
                    Math.max(createdAtMillis + 0.1, 3000 + pauseMillis + random.nextDouble() * withinMillis);
            does(deletedAtMillis, machine, new UserStep.RemoveTree(DIRECTORY));
            lastMillis = Math.max(lastMillis, deletedAtMillis);
        }
        return lastMillis;
    }

    private void create(double atMillis, int machine, String name) {
        RelativePath file = RelativePath.of(DIRECTORY + "/" + name);
        does(atMillis, machine, new UserStep.MakeDirectories(DIRECTORY));
        does(atMillis, machine, new UserStep.Open(machine, file, UserStep.Opening.TRUNCATE));
        does(atMillis, machine, new UserStep.Write(machine, 1, 1));
        does(atMillis + 0.01, machine, new UserStep.Close(machine));
    }

    private void does(double atMillis, int machine, UserStep step) {
        lines.add(new Script.Line((long) (atMillis * 1e6), new Happening.Acts(machine, step, 0)));
    }

    private List<String> paths(int seed) {
        long lagNanosMax = random.nextBoolean() ? 2_000_000 : 200_000_000;
        Setting setting = new Setting(seed, MACHINES, 1, random.nextBoolean(), Long.MAX_VALUE, lagNanosMax, false);
        Simulation.Ending ending = Simulation.run(new Script(setting, lines), snapshots, null);
        assertThat(ending.violations()).as("seed " + seed).isEmpty();
        return ending.paths().stream().map(RelativePath::toString).toList();
    }
}
