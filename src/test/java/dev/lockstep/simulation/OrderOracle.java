package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Checks that files appear on the other machines in the order in which programs closed them on machine 1. Two
/// seconds after a file was closed, it may appear before earlier files. However, a new file must never appear
/// before earlier files in or below its own directory. Lockstep's exceptions for slow transfers are not modelled,
/// because all simulated transfers are fast.
final class OrderOracle {
    private static final long PATIENCE_NANOS = 2_000_000_000L;

    private final Simulation simulation;
    private final List<Version> versions = new ArrayList<>();
    private final Map<SimulatedMachine, Set<Version>> appeared = new HashMap<>();

    /// @param token the number that identifies this version. Later versions have larger tokens
    private record Version(RelativePath path, int token, long closedNanos, boolean isNew) {}

    OrderOracle(Simulation simulation, Script script) {
        this.simulation = simulation;
        RelativePath path = RelativePath.ROOT;
        for (Script.Line line : script.lines()) {
            switch (line.happening() instanceof Script.Happening.Acts acts ? acts.step() : null) {
                case UserStep.Open open -> path = open.path();
                case UserStep.Close(int token) -> add(path, token, line.atNanos());
                case UserStep.Rename rename ->
                    add(rename.to(), versions.removeLast().token(), line.atNanos());
                case null, default -> {}
            }
        }
    }

    private void add(RelativePath path, int token, long atNanos) {
        versions.add(new Version(
                path,
                token,
                atNanos,
                versions.stream().noneMatch(one -> one.path().equals(path))));
    }

    /// Checks the folder of a machine. Called before each disk operation of the machine's node.
    void observe(SimulatedMachine machine) {
        Set<Version> known = appeared.computeIfAbsent(machine, _ -> new HashSet<>());
        for (Version version : machine.number() == 1 ? List.<Version>of() : versions) {
            if (!known.contains(version) && shown(machine, version.path()) == version.token()) {
                known.add(version);
                versions.stream()
                        .takeWhile(earlier -> !earlier.equals(version))
                        .filter(earlier ->
                                shown(machine, earlier.path()) < earlier.token() && isAwaited(earlier, version))
                        .findFirst()
                        .ifPresent(earlier -> simulation.violation(
                                "on node " + machine.number() + " " + version + " passes " + earlier));
            }
        }
    }

    /// Returns whether the file version `later` has to wait until the version `earlier` has appeared. It does not
    /// have to wait if a program has already overwritten `earlier`.
    private boolean isAwaited(Version earlier, Version later) {
        long nowNanos = simulation.time().nowNanos();
        boolean isOverwritten = versions.stream()
                .anyMatch(one -> one.path().equals(earlier.path())
                        && one.token() > earlier.token()
                        && one.closedNanos() <= nowNanos);
        return !isOverwritten
                && (nowNanos - later.closedNanos() < PATIENCE_NANOS
                        || (later.isNew()
                                && earlier.path().startsWith(later.path().parent())));
    }

    /// Returns the version number (token) that the file at the path contains, or 0 if the machine has no such
    /// file.
    private static int shown(SimulatedMachine machine, RelativePath path) {
        SimulatedDisk.Inode file = machine.disk().findOrNull(machine.folder(), path);
        return file == null || file.bytes.length < SimulatedUser.TOKEN_BYTES
                ? 0
                : Integer.parseInt(new String(file.bytes, 0, SimulatedUser.TOKEN_BYTES - 1, StandardCharsets.US_ASCII));
    }
}
