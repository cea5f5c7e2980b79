package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.effort.Effort;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// A program appends to a log file twice, and a receiving node appends the same bytes to its copy in place. Each
/// run interrupts the receiving node at a different disk operation, with a kill or a power loss.
final class GrowingFileTest {
    private static final long MILLI = 1_000_000;
    private static final int OTHER = 2;
    private static final RelativePath LOG = RelativePath.of("app.log");
    private static final Setting SETTING = new Setting(1, 3, 1, true, Long.MAX_VALUE, 2 * MILLI, false);
    private static final int STRIDE = Effort.of(23, 13, 1);

    @TempDir
    private Path snapshots;

    @ParameterizedTest
    @CsvSource({"800, false", "800, true", "40000, false", "40000, true", "1100000, false", "1100000, true"})
    void interruptedAppendIsCompletedAfterARestart(int bytes, boolean isPowerLost) {
        Soak.silence();
        int deaths = 1;
        for (int operation = 1; deaths > 0; operation += bytes < 1000 ? 1 : STRIDE) {
            Script.Happening end = isPowerLost
                    ? new Script.Happening.PowerLost(OTHER, operation)
                    : new Script.Happening.Killed(OTHER, operation);
            List<String> told = new ArrayList<>();
            Simulation.Ending ending = Simulation.run(script(bytes, end), snapshots, told::add);

            assertThat(ending.violations()).as("%s", end).isEmpty();
            assertThat(ending.paths()).as("%s", end).containsExactly(LOG);
            assertThat(told).as("%s", end).anyMatch(line -> line.contains("append") && line.contains("app.log"));
            deaths = ending.deaths();
        }
    }

    private static Script script(int bytes, Script.Happening end) {
        List<Script.Line> lines = new ArrayList<>();
        append(lines, 700, bytes);
        lines.add(new Script.Line(12_000 * MILLI, end));
        append(lines, 12_001, 64);
        append(lines, 13_000, 64);
        lines.add(new Script.Line(15_000 * MILLI, new Script.Happening.Started(OTHER)));
        return new Script(SETTING, lines);
    }

    private static void append(List<Script.Line> lines, int millis, int bytes) {
        Stream.of(
                        new UserStep.Open(1, LOG, UserStep.Opening.APPEND),
                        new UserStep.Write(1, millis, bytes / SimulatedUser.TOKEN_BYTES),
                        new UserStep.Close(1))
                .forEach(step -> lines.add(new Script.Line(millis * MILLI, new Script.Happening.Acts(1, step, 0))));
    }
}
