package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The files of the first machine appear on the others in the order in which they were closed. A file may pass earlier
/// ones after two seconds, unless it is new and they are in its directory or below. No file of a run is long.
final class OrderOracle {
    private static final long PATIENCE_NANOS = 2_000_000_000L;

    private final Simulation simulation;
    private final List<Version> versions = new ArrayList<>();
    private final Map<SimulatedMachine, Set<Version>> appeared = new HashMap<>();

    /// @param token tells it from all others; later ones have larger tokens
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

    /// The node of a machine is about to use its disk.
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

    /// A version that its program has overwritten may be skipped.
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

    /// @return 0 if the machine has no file at the path
    private static int shown(SimulatedMachine machine, RelativePath path) {
        SimulatedDisk.Inode file = machine.disk().findOrNull(machine.folder(), path);
        return file == null || file.bytes.length < SimulatedUser.TOKEN_BYTES
                ? 0
                : Integer.parseInt(new String(file.bytes, 0, SimulatedUser.TOKEN_BYTES - 1, StandardCharsets.US_ASCII));
    }
}
