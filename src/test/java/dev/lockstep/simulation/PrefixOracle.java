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

/// Checks the guarantees of an ordered directory that machine 1 (the writer) changes. On the other machines, no
/// change may appear before an earlier change. If replication pauses because the writer or the network has
/// failed, each folder must equal some earlier state of the writer's folder.
final class PrefixOracle {
    /// The time without a change after which a folder counts as idle. This time is longer than any pause within
    /// one batch of changes.
    private static final long REST_NANOS = 500_000_000;

    private static final int DELETED = 0;

    private final Simulation simulation;
    private final Set<Map<RelativePath, Integer>> states = new HashSet<>(Set.of(Map.of()));
    private final List<Completed> changes = new ArrayList<>();
    private final Map<SimulatedMachine, Shown> shown = new HashMap<>();
    private Map<RelativePath, Integer> last = Map.of();

    /// Whether the node on the writing machine has been restarted. If so, deletions may arrive out of order,
    /// because a node commits the deletions from its downtime after all other changes.
    private boolean wasUnwatched;

    /// One change that a program has completed on the writer's machine.
    ///
    /// @param step the number of the program's step. A rename consists of two changes with the same step number
    /// @param token the number that identifies the new content, or `DELETED`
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

    /// Checks the folder of a machine. Called before each disk operation of the machine's node.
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

    /// Checks that the change at `path` has not overtaken any earlier change. An earlier file version may be
    /// missing if the writing machine has since overwritten it. However, if the change at `path` is a deletion,
    /// the newer version of that file must have arrived.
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

    /// Returns whether the writer renamed the file, and then deleted or replaced the file under its new name. The
    /// other nodes may then apply only the later change, and skip the rename.
    private boolean isRenamed(int token, RelativePath path) {
        return changes.stream()
                .anyMatch(one -> one.token() == token
                        && !one.path().equals(path)
                        && !Objects.equals(last.get(one.path()), token));
    }

    /// Returns whether a deletion may arrive late. A deletion waits for the files that were written before it. If
    /// one of these files has since been overwritten, the deletion also waits for the newer version.
    private boolean isBehindStandIn(Completed deletion, Completed change) {
        return changes.stream()
                .filter(one -> one.step() <= deletion.step())
                .anyMatch(one -> changes.stream()
                        .anyMatch(next -> next.path().equals(one.path())
                                && next.step() >= change.step()
                                && next.token() != DELETED));
    }

    /// Returns the version number (token) that each file in the machine's folder contains. Files that are open
    /// for writing are skipped.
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
