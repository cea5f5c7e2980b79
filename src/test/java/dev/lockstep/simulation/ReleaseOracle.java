package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Checks a deployment in which machine 1 switches a symlink from one release to the next. On every machine, the
/// symlink must always point to a complete release, and no file may be incomplete under its final name.
final class ReleaseOracle {
    private final Simulation simulation;
    private final RelativePath link;

    /// The complete content of each release file, as written on machine 1.
    private final Map<RelativePath, byte[]> complete = new HashMap<>();

    private final Set<byte[]> compared = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Set<SimulatedMachine> linked = new HashSet<>();

    ReleaseOracle(Simulation simulation, RelativePath link) {
        this.simulation = simulation;
        this.link = link;
    }

    void wrote() {
        Oracle.eachFile(simulation.machine(1).folder(), RelativePath.ROOT, (path, file) -> {
            if (Routine.RELEASE_FILES.stream().anyMatch(path.toString()::endsWith)) {
                complete.put(path, file.bytes);
            }
        });
    }

    /// Checks the folder of a machine. Called before each disk operation of the machine's node.
    void observe(SimulatedMachine machine) {
        complete.forEach((path, bytes) -> {
            SimulatedDisk.Inode file = machine.disk().findOrNull(machine.folder(), path);
            if (file != null && compared.add(file.bytes) && !Arrays.equals(file.bytes, bytes)) {
                simulation.violation("node " + machine.number() + " shows a part of " + path);
            }
        });
        SimulatedDisk.Inode current = machine.disk().findOrNull(machine.folder(), link);
        if (current == null) {
            if (linked.contains(machine)) {
                simulation.violation("node " + machine.number() + " has no " + link + " any more");
            }
            return;
        }
        linked.add(machine);
        for (String name : Routine.RELEASE_FILES) {
            RelativePath path = RelativePath.of(
                    link.parent() + "/" + Objects.requireNonNull(current.target).toUtf8() + "/" + name);
            if (machine.disk().findOrNull(machine.folder(), path) == null) {
                simulation.violation("on node " + machine.number() + " the symlink leads to a release without " + path);
            }
        }
    }
}
