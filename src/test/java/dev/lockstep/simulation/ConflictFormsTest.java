package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.effort.Effort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Random programs, faults and power losses cause conflicts in directories that other programs read completely.
final class ConflictFormsTest {
    @TempDir
    private Path snapshots;

    @ParameterizedTest
    @CsvSource({"conf.d, '\\..+ \\(conflict .+ hidden\\)'", "app.git/refs, '[^ ]+\\.conflict-node[^ ]+'"})
    void everyCopyHasTheFormOfItsDirectory(String directory, String form) {
        Soak.silence();
        RelativePath top = RelativePath.of(directory);
        List<String> copies = new ArrayList<>();
        for (int seed = 1; seed <= Effort.of(60, 1_000); seed++) {
            Script script = ScriptWriter.inside(top, seed, Soak.OPTIONS.withPowerLosses(true));

            Simulation.Ending ending = Simulation.run(script, snapshots, null);

            assertThat(ending.violations()).as("seed " + seed).isEmpty();
            ending.paths().stream()
                    .filter(path -> path.parent().equals(top))
                    .map(path -> path.name().toString())
                    .filter(name -> name.contains("conflict"))
                    .forEach(copies::add);
            Soak.clear(snapshots);
        }
        assertThat(copies).isNotEmpty().allMatch(name -> name.matches(form));
    }
}
