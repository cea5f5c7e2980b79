package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.simulation.Script.Happening;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// A hand-written script for a cluster of three nodes. Its events are placed in time, never after a number of disk
/// operations, so a scenario does not depend on how a node does its work.
final class Scenario {
    /// The number of lines in a file that is too large to travel in the Raft log.
    static final int LARGE = 5_000;

    private static final Setting USUAL = new Setting(0, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);

    private final List<Script.Line> lines = new ArrayList<>();
    private Setting setting = USUAL;
    private Optional<Routine> routine = Optional.empty();
    private long nowNanos = Duration.ofSeconds(1).toNanos();
    private int lastToken;

    /// Also checks the guarantees of a routine.
    Scenario judgedAs(Routine one) {
        routine = Optional.of(one);
        return this;
    }

    Scenario withoutLeases() {
        setting = setting.withoutLeases();
        return this;
    }

    /// Gives the nodes memory for only a few local changes, see [Simulation#thresholds].
    Scenario withLittleMemory() {
        setting = new Setting(1, 3, 1, false, Long.MAX_VALUE, 2_000_000, false);
        return this;
    }

    /// Makes the nodes take a snapshot and truncate their Raft logs after this many entries.
    Scenario withSnapshotEvery(int entries) {
        setting = new Setting(0, 3, 1, false, entries, 2_000_000, false);
        return this;
    }

    Scenario pause(long millis) {
        nowNanos += Duration.ofMillis(millis).toNanos();
        return this;
    }

    Scenario then(Happening happening) {
        lines.add(new Script.Line(nowNanos, happening));
        return this;
    }

    Scenario then(int machine, UserStep step) {
        return then(new Happening.Acts(machine, step, 0));
    }

    Scenario makeDirectories(int machine, String path) {
        return then(machine, new UserStep.MakeDirectories(RelativePath.of(path)));
    }

    /// Writes a file with a content that no other file has, and leaves it open until [#close].
    Scenario write(int machine, String path, int lineCount) {
        then(machine, new UserStep.Open(++lastToken, RelativePath.of(path), UserStep.Opening.TRUNCATE));
        return then(machine, new UserStep.Write(lastToken, lastToken, lineCount));
    }

    /// Appends one line to a file, and closes the file.
    Scenario append(int machine, String path) {
        then(machine, new UserStep.Open(++lastToken, RelativePath.of(path), UserStep.Opening.APPEND));
        then(machine, new UserStep.Write(lastToken, lastToken, 1));
        return close(machine).pause(1);
    }

    /// Closes the file of the last [#write].
    Scenario close(int machine) {
        return then(machine, new UserStep.Close(lastToken));
    }

    Scenario save(int machine, String path, int lineCount) {
        return write(machine, path, lineCount).close(machine).pause(1);
    }

    Scenario save(int machine, String path) {
        return save(machine, path, 1);
    }

    Simulation.Ending run(Path snapshots) {
        return run(snapshots, _ -> {});
    }

    Simulation.Ending run(Path snapshots, Consumer<String> trace) {
        Soak.silence();
        return Simulation.run(new Script(setting, lines, routine), snapshots, trace);
    }

    /// Runs the scenario, asserts that it causes no violation, and returns every path that was ever committed.
    Set<RelativePath> committedPaths(Path snapshots) {
        Soak.silence();
        Simulation simulation = Simulation.played(new Script(setting, lines, routine), snapshots, null);
        assertThat(simulation.violations()).isEmpty();
        return simulation.namedPaths();
    }
}
