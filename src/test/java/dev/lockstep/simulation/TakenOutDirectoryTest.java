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

/// A user moves a directory out of the folder, and moves it back immediately.
class TakenOutDirectoryTest {
    private static final int RUNS = Effort.of(5, 20, 200);
    /// The number of files in the directory, which is more than fit into one proposal.
    private static final int FILES = 70;
    private static final double MILLIS_MAX = 10;

    @TempDir
    private Path snapshots;

    private final List<Script.Line> lines = new ArrayList<>();

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    @Test
    void directoryKeepsItsFilesAfterBrieflyLeavingTheReplicatedFolder() {
        for (int seed = 0; seed < RUNS; seed++) {
            takeOutAndPutBack(seed);
            assertThat(paths(seed)).as("seed " + seed).hasSize(FILES + 2);
        }
    }

    @Test
    void movingADirectoryOutAndBackDoesNotPreventItsDeletion() {
        for (int seed = 0; seed < RUNS; seed++) {
            double backMillis = takeOutAndPutBack(seed);
            double deletedMillis = backMillis + new Random(seed).nextDouble() * MILLIS_MAX;
            happens(deletedMillis, new UserStep.RemoveTree(at("d")));
            assertThat(paths(seed)).as("seed " + seed).isEmpty();
        }
    }

    private double takeOutAndPutBack(int seed) {
        lines.clear();
        happens(1000, new UserStep.MakeDirectories(at("d/sub")));
        for (int file = 0; file < FILES; file++) {
            RelativePath path = at((file % 2 == 0 ? "d/f" : "d/sub/f") + file);
            happens(1000, new UserStep.Open(file, path, UserStep.Opening.TRUNCATE));
            happens(1000, new UserStep.Write(file, file + 1, 1));
            happens(1000, new UserStep.Close(file));
        }
        happens(5000, new UserStep.TakeOut(at("d")));
        double backMillis = 5000 + new Random(seed).nextDouble() * MILLIS_MAX;
        happens(backMillis, new UserStep.PutBack(at("d")));
        return backMillis;
    }

    private List<RelativePath> paths(int seed) {
        Setting setting = new Setting(seed, 3, 1, false, Long.MAX_VALUE, 2_000_000, false).withoutRescans();
        Simulation.Ending ending = Simulation.run(new Script(setting, lines), snapshots, null);
        assertThat(ending.violations()).as("seed " + seed).isEmpty();
        return ending.paths();
    }

    private void happens(double atMillis, UserStep step) {
        lines.add(new Script.Line((long) (atMillis * 1e6), new Happening.Acts(1, step, 0)));
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }
}
