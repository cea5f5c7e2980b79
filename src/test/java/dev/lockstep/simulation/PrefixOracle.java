package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The first machine writes in an ordered directory. On the others no change appears before an earlier one, and a
/// folder that rests, because the writer or the network has failed, is in a state that the writer's folder has been in.
final class PrefixOracle {
    /// Longer than a node takes from one step of a batch to the next.
    private static final long REST_NANOS = 500_000_000;

    private static final int DELETED = 0;

    private final Simulation simulation;
    private final Set<Map<RelativePath, Integer>> states = new HashSet<>(Set.of(Map.of()));
    private final List<Completed> changes = new ArrayList<>();
    private final Map<SimulatedMachine, Shown> shown = new HashMap<>();
    private Map<RelativePath, Integer> last = Map.of();

    /// Whether the writer's node was restarted. The deletions that it has not watched come last.
    private boolean wasUnwatched;

    /// @param step  the number of the program's step; a rename is two changes with one
    /// @param token of the content
    private record Completed(int step, RelativePath path, int token) {}

    private record Shown(
            Map<RelativePath, Integer> files,
            long sinceNanos,
            @Nullable SimulatedProcess process) {}

    PrefixOracle(Simulation simulation) {
        this.simulation = simulation;
    }

    void wrote() {
        Map<RelativePath, Integer> now = files(simulation.machine(1));
        int step = changes.size();
        for (RelativePath path : changed(last, now)) {
            changes.add(new Completed(step, path, now.getOrDefault(path, DELETED)));
        }
        states.add(now);
        last = now;
    }

    private static SortedSet<RelativePath> changed(Map<RelativePath, Integer> before, Map<RelativePath, Integer> now) {
        SortedSet<RelativePath> paths = new TreeSet<>(before.keySet());
        paths.addAll(now.keySet());
        paths.removeIf(path -> Objects.equals(before.get(path), now.get(path)));
        return paths;
    }

    /// The node of a machine is about to use its disk.
    void observe(SimulatedMachine machine) {
        long nowNanos = simulation.time().nowNanos();
        Shown before = shown.getOrDefault(machine, new Shown(Map.of(), nowNanos, machine.process()));
        Map<RelativePath, Integer> now = machine.number() == 1 ? Map.of() : files(machine);
        boolean isSameRun = Objects.equals(before.process(), machine.process());
        wasUnwatched |= machine.number() == 1 && !isSameRun;
        if (isSameRun && nowNanos - before.sinceNanos() > REST_NANOS && !states.contains(before.files())) {
            simulation.violation("node " + machine.number() + " rests in a state that the writer never had: "
                    + new TreeMap<>(before.files()));
        }
        changed(before.files(), now).forEach(path -> requireEarlierOnes(machine, path, now));
        shown.put(
                machine,
                isSameRun && now.equals(before.files()) ? before : new Shown(now, nowNanos, machine.process()));
    }

    /// A version that the writer has replaced may be skipped. Only a deletion waits for the one that stands in for it.
    private void requireEarlierOnes(SimulatedMachine machine, RelativePath path, Map<RelativePath, Integer> files) {
        int token = files.getOrDefault(path, DELETED);
        Completed change = changes.stream()
                .filter(one -> one.path().equals(path) && one.token() == token)
                .findFirst()
                .orElse(null);
        if (change == null) {
            simulation.violation(
                    "node " + machine.number() + " shows " + token + " at " + path + ", which was never there");
            return;
        }
        for (Completed earlier : changes) {
            if (earlier.step() < change.step() && isLacking(earlier, change, files)) {
                simulation.violation("on node " + machine.number() + " " + change + " passes " + earlier);
                return;
            }
        }
    }

    private boolean isLacking(Completed earlier, Completed change, Map<RelativePath, Integer> files) {
        int token = files.getOrDefault(earlier.path(), DELETED);
        List<Completed> later = changes.stream()
                .filter(one -> one.step() > earlier.step() && one.path().equals(earlier.path()))
                .toList();
        if (token == earlier.token() || later.stream().anyMatch(one -> one.token() == token)) {
            return false;
        }
        if (earlier.token() == DELETED) {
            return later.isEmpty()
                    && !wasUnwatched
                    && !isBehindStandIn(earlier, change)
                    && !isRenamed(token, earlier.path());
        }
        return later.isEmpty()
                || (change.token() == DELETED && later.stream().noneMatch(one -> one.token() == DELETED));
    }

    /// If the file was deleted under its new name, that deletion stands in for the rename.
    private boolean isRenamed(int token, RelativePath path) {
        return changes.stream()
                .anyMatch(one -> one.token() == token
                        && !one.path().equals(path)
                        && !Objects.equals(last.get(one.path()), token));
    }

    /// Whether a deletion may still wait for a version that was written after it, in place of one from before it.
    private boolean isBehindStandIn(Completed deletion, Completed change) {
        return changes.stream()
                .filter(one -> one.step() <= deletion.step())
                .anyMatch(one -> changes.stream()
                        .anyMatch(next -> next.path().equals(one.path())
                                && next.step() >= change.step()
                                && next.token() != DELETED));
    }

    /// The tokens of the closed files.
    private static Map<RelativePath, Integer> files(SimulatedMachine machine) {
        Map<RelativePath, Integer> files = new HashMap<>();
        Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, file) -> {
            if (file.writers == 0 && file.bytes.length >= SimulatedUser.TOKEN_BYTES) {
                files.put(
                        path,
                        Integer.parseInt(
                                new String(file.bytes, 0, SimulatedUser.TOKEN_BYTES - 1, StandardCharsets.US_ASCII)));
            }
        });
        return files;
    }
}
