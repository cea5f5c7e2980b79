package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests programs that write to a file while or after the local node replaces the file. Most tests run many
/// times. In each run, the program writes between a different pair of the node's disk operations.
final class LateWritesTest {
    private static final long MILLI = 1_000_000;
    private static final RelativePath FILE = RelativePath.of("photo");
    private static final Setting SETTING = new Setting(1, 3, 1, true, Long.MAX_VALUE, 2 * MILLI, true).withWitness();

    private final List<Script.Line> lines = new ArrayList<>();

    @TempDir
    private Path snapshots;

    @BeforeAll
    static void silence() {
        Soak.silence();
    }

    private void acts(int millis, int machine, UserStep step, int afterOperations) {
        lines.add(new Script.Line(millis * MILLI, new Script.Happening.Acts(machine, step, afterOperations)));
    }

    private void save(int millis, int bytes) {
        acts(millis, 1, new UserStep.Open(1, FILE, UserStep.Opening.TRUNCATE), 0);
        acts(millis, 1, new UserStep.Write(1, millis, bytes / SimulatedUser.TOKEN_BYTES), 0);
        acts(millis, 1, new UserStep.Close(1), 0);
    }

    /// Runs the script, and counts the disk operations of node 2 from `fromMillis` until the given operation.
    private int operationsBefore(String operation, int fromMillis) {
        List<String> told = new ArrayList<>();
        Simulation.run(new Script(SETTING, lines), snapshots, told::add);
        return (int) told.stream()
                .filter(line -> Double.parseDouble(line.substring(0, line.indexOf(" ms"))) >= fromMillis)
                .filter(line -> line.contains("node 2 ") && !line.contains(" hint ") && !line.contains(" applied "))
                .takeWhile(line -> !line.contains(operation))
                .count();
    }

    @ParameterizedTest
    @CsvSource({"100000, false", "100000, true", "1100000, false", "1100000, true"})
    void concurrentEditSurvivesEvenIfFileSizeAndMtimeAreUnchanged(int bytes, boolean isKilled) {
        int copies = 0;
        for (int offset = -1; offset <= 4; offset++) {
            lines.clear();
            save(700, bytes);
            save(3_000, bytes);
            int operation = operationsBefore("EXCHANGE", 3_001) + offset;
            acts(3_001, 2, new UserStep.Sneak(FILE, 7), operation);
            if (isKilled) {
                lines.add(new Script.Line(3_001 * MILLI, new Script.Happening.Killed(2, operation + 12)));
            }
            Simulation.Ending ending = Simulation.run(new Script(SETTING, lines), snapshots, null);
            assertThat(ending.violations()).as("offset %d", offset).isEmpty();
            copies += ending.paths().size() - 1;
        }
        assertThat(copies).as("edits of the old file").isPositive();
    }

    @ParameterizedTest
    @ValueSource(ints = {100_000, 1_100_000})
    void localEditSurvivesAConcurrentRemoteAppend(int bytes) {
        for (int offset = -1; offset <= 4; offset++) {
            lines.clear();
            save(700, bytes);
            acts(3_000, 1, new UserStep.Open(1, FILE, UserStep.Opening.APPEND), 0);
            acts(3_000, 1, new UserStep.Write(1, 5, 1), 0);
            acts(3_000, 1, new UserStep.Close(1), 0);
            acts(3_001, 2, new UserStep.Sneak(FILE, 7), operationsBefore("append photo", 3_001) + offset);
            assertThat(Simulation.run(new Script(SETTING, lines), snapshots, null)
                            .violations())
                    .as("offset %d", offset)
                    .isEmpty();
        }
    }

    @Test
    void bothFileVersionsSurviveACrashDuringReplacementOfAnOpenFile() {
        for (int offset = -1; offset <= 16; offset++) {
            lines.clear();
            save(700, 80);
            acts(2_000, 2, new UserStep.Open(2, FILE, UserStep.Opening.APPEND), 0);
            save(3_000, 80);
            int operation = operationsBefore("EXCHANGE", 3_001) + offset;
            lines.add(new Script.Line(3_001 * MILLI, new Script.Happening.Killed(2, operation)));
            acts(3_500, 2, new UserStep.Write(2, 7, 1), 0);
            lines.add(new Script.Line(4_000 * MILLI, new Script.Happening.Started(2)));
            acts(6_000, 2, new UserStep.Close(2), 0);

            Simulation.Ending ending = Simulation.run(new Script(SETTING, lines), snapshots, null);

            assertThat(ending.violations()).as("offset %d", offset).isEmpty();
            assertThat(ending.paths()).as("offset %d", offset).contains(FILE).hasSize(2);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void writesToAReplacedFileAreKeptEvenWithoutFileLeases(boolean isDeleted, boolean isKilled) {
        save(700, 80);
        acts(2_000, 2, new UserStep.Open(1, FILE, UserStep.Opening.APPEND), 0);
        if (isDeleted) {
            acts(3_000, 1, new UserStep.Remove(FILE), 0);
        } else {
            save(3_000, 80);
        }
        if (isKilled) {
            lines.add(new Script.Line(20_000 * MILLI, new Script.Happening.Killed(2, 0)));
            lines.add(new Script.Line(21_000 * MILLI, new Script.Happening.Started(2)));
        }
        acts(58_000, 2, new UserStep.Write(1, 7, 1), 0);
        acts(200_000, 2, new UserStep.Write(1, 8, 1), 0);

        Simulation.Ending ending = Simulation.run(new Script(SETTING.withoutLeases(), lines), snapshots, null);

        assertThat(ending.violations()).isEmpty();
        assertThat(ending.paths()).hasSize(isDeleted ? 1 : 2);
        assertThat(ending.paths())
                .filteredOn(path -> path.toString().contains("(conflict node2"))
                .hasSize(isDeleted ? 0 : 1);
    }

    @ParameterizedTest
    @CsvSource({"80, false", "80, true", "100000, false", "100000, true", "1100000, false"})
    void writeLongAfterTheReplacementIsKeptWithoutFileLeases(int bytes, boolean isDeleted) {
        save(700, bytes);
        acts(2_000, 2, new UserStep.Open(1, FILE, UserStep.Opening.APPEND), 0);
        if (isDeleted) {
            acts(3_000, 1, new UserStep.Remove(FILE), 0);
        } else {
            save(3_000, bytes);
        }
        acts(600_000, 2, new UserStep.Write(1, 7, 1), 0);

        Simulation.Ending ending = Simulation.run(new Script(SETTING.withoutLeases(), lines), snapshots, null);

        assertThat(ending.violations()).isEmpty();
        assertThat(ending.paths()).hasSize(isDeleted ? 1 : 2);
    }
}
