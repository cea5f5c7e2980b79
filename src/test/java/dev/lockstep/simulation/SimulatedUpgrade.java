package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.members.FormatRaise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/// Simulates a rolling upgrade, and checks when the cluster's format is raised. Until its
/// [Script.Happening.Upgraded], a machine reports that it reads only the previous format, and does not raise the
/// format. In a script without such events, the cluster has the newest format from its first proposal on.
final class SimulatedUpgrade {
    private final Simulation simulation;
    /// The numbers of the machines that have not been upgraded yet.
    private final Set<Integer> outdated = new TreeSet<>();

    private final boolean isRolling;

    SimulatedUpgrade(Simulation simulation, Script script) {
        this.simulation = simulation;
        for (Script.Line line : script.lines()) {
            if (line.happening() instanceof Script.Happening.Upgraded(int machine)) {
                outdated.add(machine);
            }
        }
        this.isRolling = !outdated.isEmpty();
    }

    /// Returns a copy of the script in which each founder is upgraded at a random time.
    static Script addedTo(Script script) {
        SplittableRandom random = new SplittableRandom(script.setting().seed() * 31 + 8);
        long endNanos = script.lines().isEmpty() ? 0 : script.lines().getLast().atNanos();
        List<Script.Line> lines = new ArrayList<>(script.lines());
        for (int machine = 1; machine <= script.setting().machines(); machine++) {
            lines.add(new Script.Line(random.nextLong(endNanos + 1), new Script.Happening.Upgraded(machine)));
        }
        return script.with(lines);
    }

    Bytes encode(Command command, Catalog catalog) {
        return isRolling ? catalog.encode(command) : CommandCodec.encode(command, CommandCodec.FORMAT);
    }

    void started(SimulatedProcess process) {
        if (isRolling) {
            NodeId self = process.machine().member().node();
            repeat(process, new FormatRaise(self, process.consensus(), process.catalog(), this::readableFormat));
        }
    }

    private void repeat(SimulatedProcess process, FormatRaise raise) {
        process.later(Duration.ofMillis(250), () -> {
            if (outdated.contains(process.machine().number()) || raise.round().isPresent()) {
                repeat(process, raise);
            }
        });
    }

    private CompletableFuture<Integer> readableFormat(NodeId node) {
        SimulatedMachine asked = simulation.machines().stream()
                .filter(machine -> machine.member().node().equals(node))
                .findFirst()
                .orElseThrow();
        if (!asked.isRunning()) {
            return CompletableFuture.failedFuture(new IOException(node + " does not answer"));
        }
        return CompletableFuture.completedFuture(
                outdated.contains(asked.number()) ? CommandCodec.FORMAT_MIN : CommandCodec.FORMAT);
    }

    void upgraded(int machine) {
        outdated.remove(machine);
    }

    /// Checks that a machine applies no command that it could not read.
    void applied(SimulatedMachine machine, Catalog catalog) {
        if (outdated.contains(machine.number()) && catalog.clusterFormat() > CommandCodec.FORMAT_MIN) {
            simulation.violation("the format was raised before node " + machine.number() + " was upgraded");
        }
    }

    /// Checks that the format has been raised, unless a member is permanently down.
    void judge() {
        for (SimulatedMachine machine : simulation.machines()) {
            SimulatedProcess process = machine.process();
            if (isRolling
                    && process != null
                    && process.catalog().clusterFormat() < CommandCodec.FORMAT
                    && MemberList.has(process.members().all(), machine.member().store())
                    && process.members().all().stream()
                            .noneMatch(member -> readableFormat(member.node()).isCompletedExceptionally())) {
                simulation.violation("the format was never raised on node " + machine.number());
            }
        }
    }
}
