package dev.lockstep.simulation;

import dev.lockstep.consensus.Consensus;
import dev.lockstep.history.HistoryKeeper;
import dev.lockstep.history.HolderCount;
import dev.lockstep.history.LogProgress;
import dev.lockstep.history.Redundancy;
import dev.lockstep.history.StagedSweep;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.Retention;
import dev.lockstep.node.HolderSurvey;
import dev.lockstep.transfer.ContentSearch;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Supplier;

/// The background loops of one process that decide about contents: pruning, counting and copying, and the sweep
/// of `staged/`.
final class SimulatedUpkeep {
    private final SimulatedProcess process;
    private final Simulation simulation;
    private final HistoryKeeper keeper;
    private final StagedSweep sweep;
    private final HolderSurvey survey;

    @FunctionalInterface
    private interface Round {
        Duration run() throws InterruptedException;
    }

    SimulatedUpkeep(SimulatedProcess process, Simulation simulation, Consensus consensus) {
        SimulatedMachine machine = process.machine();
        NodeId self = machine.member().node();
        ContentSearch search = process.transfer().search();
        Supplier<List<NodeId>> servers =
                () -> SimulatedTransfer.nodes(process.members().servers());
        this.process = process;
        this.simulation = simulation;
        this.keeper = new HistoryKeeper(
                new Redundancy.Sources(
                        self,
                        servers,
                        process.catalog(),
                        process.contents(),
                        search,
                        process.replica(),
                        simulation.time()::nowNanos),
                new LogProgress(0),
                Retention.DEFAULT,
                machine,
                sinceNanos -> Duration.between(Instant.ofEpochSecond(0, sinceNanos), machine.instant()));
        this.sweep = new StagedSweep(
                process.contents(),
                search,
                process.replica(),
                () -> SimulatedTransfer.nodes(process.members().all()),
                consensus::readIndex);
        this.survey = new HolderSurvey(self, process.transfer(), search, keeper);
    }

    void start() {
        if (process.machine().isWitness()) {
            return;
        }
        process.contents()
                .makesRoom(bytes ->
                        process.blocking(() -> keeper.roomMaker().make(bytes)).orElse(false));
        repeat(Duration.ofMillis(1), keeper::work);
        repeat(StagedSweep.ROUND, () -> {
            sweep.tryRound();
            return StagedSweep.ROUND;
        });
    }

    private void repeat(Duration pause, Round round) {
        process.later(
                pause.plus(simulation.lag()),
                () -> repeat(process.blocking(round::run).orElse(pause), round));
    }

    HolderSurvey survey() {
        return survey;
    }

    HolderCount holders() {
        return keeper.holders();
    }
}
