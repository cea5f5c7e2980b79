package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks an ordered directory in which machine 1 keeps logs open, see [Routine#STORE]. On the other machines, no
/// rename or deletion appears before the bytes that the logs had at that time. Between two batches, no log has a line
/// that was written after a table that is still missing.
final class OpenFilesOracle {
    /// This time is longer than any pause within one batch.
    private static final long REST_NANOS = 500_000_000;

    private final Simulation simulation;
    /// The states of the writer's folder, one for each step.
    private final List<Map<String, Integer>> states = new ArrayList<>();
    private final Map<SimulatedMachine, Shown> shown = new HashMap<>();

    private record Shown(
            Map<String, Integer> files,
            long sinceNanos,
            @Nullable SimulatedProcess process) {}

    OpenFilesOracle(Simulation simulation) {
        this.simulation = simulation;
    }

    void wrote() {
        states.add(files(simulation.machine(1)));
    }

    /// Called before each disk operation of the machine's node.
    void observe(SimulatedMachine machine) {
        if (machine.number() == 1) {
            return;
        }
        Shown now = new Shown(files(machine), simulation.time().nowNanos(), machine.process());
        Shown before = shown.computeIfAbsent(machine, _ -> now);
        boolean isSameRun = Objects.equals(before.process, now.process);
        if (isSameRun && now.sinceNanos - before.sinceNanos > REST_NANOS) {
            before.files.forEach((name, size) -> require(machine, before, name, reaching(name, size), "table"));
        }
        if (isSameRun && now.files.equals(before.files)) {
            return;
        }
        shown.put(machine, now);
        require(machine, now, "CURRENT", reaching("CURRENT", now.files.getOrDefault("CURRENT", 0)), "log");
        for (String name : before.files.keySet()) {
            if (name.startsWith("table") && !now.files.containsKey(name)) {
                require(
                        machine,
                        now,
                        "the deletion of " + name,
                        states.reversed().stream().filter(state -> state.containsKey(name)),
                        "log");
            }
        }
    }

    private Stream<Map<String, Integer>> reaching(String name, int value) {
        return states.stream().filter(state -> state.getOrDefault(name, -1) >= value);
    }

    /// Requires the files of one kind that the first of the states has, unless the writer has deleted them since.
    private void require(
            SimulatedMachine machine, Shown folder, String change, Stream<Map<String, Integer>> from, String kind) {
        from.findFirst().orElse(Map.of()).forEach((name, size) -> {
            if (name.startsWith(kind)
                    && states.getLast().containsKey(name)
                    && folder.files.getOrDefault(name, -1) < size) {
                simulation.violation(
                        "on node " + machine.number() + " " + change + " passes " + size + " bytes of " + name);
            }
        });
    }

    /// Returns the token of the pointer, and the size of every other file.
    private static Map<String, Integer> files(SimulatedMachine machine) {
        Map<String, Integer> files = new TreeMap<>();
        Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, file) -> {
            String name = path.name().toString();
            files.put(
                    name,
                    name.equals("CURRENT")
                            ? Integer.parseInt(new String(file.bytes, StandardCharsets.US_ASCII).strip())
                            : file.bytes.length);
        });
        return files;
    }
}
