package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.members.JoinTerms.Duty;
import dev.lockstep.cluster.members.Promotion;
import dev.lockstep.cluster.members.VoterSlots;
import dev.lockstep.history.erase.ErasingMember;
import dev.lockstep.history.erase.ErasureLoop;
import dev.lockstep.history.query.LogProgress;
import dev.lockstep.history.retention.HistoryKeeper;
import dev.lockstep.history.retention.HistoryPeriods;
import dev.lockstep.history.retention.HolderCount;
import dev.lockstep.history.retention.MarkNotes;
import dev.lockstep.history.retention.Redundancy;
import dev.lockstep.history.retention.StagedSweep;
import dev.lockstep.history.retention.WitnessStore;
import dev.lockstep.interfaces.node.HolderSurvey;
import dev.lockstep.interfaces.node.JoiningFolder;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Runs the background maintenance of one node process. The maintenance prunes the history, ensures that each
/// file content has enough copies, cleans up `staged/`, and manages the files that a witness stores. It also
/// promotes new members, and turns readers into voters in a cluster that was set up with `lockstep up`.
final class SimulatedUpkeep {
    private static final Duration PROMOTION_PAUSE = Duration.ofMillis(100);
    private static final Map<String, Standing> STANDINGS = Map.of(
            "join.enter",
            Standing.LEARNER,
            "join.read",
            Standing.READER,
            "join.vote",
            Standing.VOTER,
            "join.witness",
            Standing.WITNESS);

    private final SimulatedProcess process;
    private final Simulation simulation;
    private final HistoryKeeper keeper;
    private final StagedSweep sweep;
    private final HolderSurvey survey;
    private final VoterSlots seats;
    private final HistoryPeriods periods;
    private final MarkNotes marks;
    private final ErasureLoop erasures;
    private OptionalLong caughtUpIndex = OptionalLong.empty();

    @FunctionalInterface
    private interface Round {
        Duration run() throws InterruptedException;
    }

    SimulatedUpkeep(SimulatedProcess process, Simulation simulation, Consensus consensus, FolderStores stores) {
        SimulatedMachine machine = process.machine();
        NodeId self = machine.member().node();
        ContentSearch search = process.transfer().search();
        Supplier<List<NodeId>> servers =
                () -> SimulatedTransfer.nodes(process.members().servers());
        this.process = process;
        this.simulation = simulation;
        Redundancy.Sources sources = new Redundancy.Sources(
                self,
                servers,
                process.catalog(),
                process.contents(),
                search,
                process.replica(),
                simulation.time()::nowNanos);
        Supplier<Retention> retention =
                () -> simulation.operators().map(Operators::retention).orElse(Retention.DEFAULT);
        LongFunction<Duration> age =
                sinceNanos -> Duration.between(Instant.ofEpochSecond(0, sinceNanos), machine.instant());
        this.keeper = new HistoryKeeper(sources, stores.index(), new LogProgress(0), retention, machine, age);
        this.periods = new HistoryPeriods(process.catalog(), consensus, retention, machine, age);
        this.marks = new MarkNotes(process.catalog(), consensus, search::open);
        this.erasures = new ErasureLoop(
                new ErasingMember(
                        machine.member(), stores, process.replica(), consensus, search, simulation.time()::nowNanos),
                logIndex -> machine.isWitness() || keeper.knownErasure() >= logIndex);
        this.sweep = new StagedSweep(sources, new StagedSweep.Log(consensus::readIndex, consensus::propose));
        this.survey = new HolderSurvey(self, process.transfer(), search, keeper);
        this.seats = new VoterSlots(machine.member(), consensus, new JoinCalls());
    }

    void start() {
        if (simulation.erasures().isPresent()) {
            repeat(Duration.ofMillis(100), erasures::work);
        }

        if (!simulation.log().isFounder(process.machine().member())
                || simulation.operators().filter(Operators::transfersVotes).isPresent()) {
            Promotion promotion = new Promotion(
                    process.machine().member(),
                    process.machine().duty(),
                    process.consensus(),
                    new JoinCalls(),
                    simulation.machines().stream()
                            .map(one -> Target.of(one.member()))
                            .toList(),
                    new JoiningFolder(
                            Precedence.LOG,
                            () -> caughtUpIndex,
                            process.replica(),
                            () -> process.machine().isReader() ? Precedence.THEIRS : Precedence.LOG),
                    _ -> {});
            untilDone(PROMOTION_PAUSE, promotion::round);
            if (process.machine().duty() == Duty.WRITING_READER
                    || simulation.operators().filter(Operators::transfersVotes).isPresent()) {
                untilDone(PROMOTION_PAUSE, () -> seats.round(new Applicant(promotion, process.machine())));
            }
        }
        if (process.machine().isWitness()) {
            WitnessStore witnessStore = new WitnessStore(process.contents(), new WitnessedServers());
            process.contents().setReclaimer(witnessStore);
            repeat(WitnessStore.ROUND, () -> {
                witnessStore.tryRound();
                return WitnessStore.ROUND;
            });
            return;
        }
        process.contents()
                .setReclaimer(
                        bytes -> process.blocking(() -> keeper.spaceReclaimer().reclaimSpace(bytes))
                                .orElse(false));
        repeat(Duration.ofMillis(1), () -> {
            periods.round();
            marks.round();
            return keeper.work();
        });
        process.contents().mover().ifPresent(mover -> repeat(Duration.ofMillis(1), mover::round));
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

    void caughtUp(long logIndex) {
        caughtUpIndex = OptionalLong.of(logIndex);
    }

    private void untilDone(Duration pause, Callable<Optional<Duration>> round) {
        process.later(pause, () -> process.asking(round).ifPresent(next -> untilDone(next, round)));
    }

    private record Applicant(Promotion promotion, SimulatedMachine machine) implements VoterSlots.Applicant {
        @Override
        public boolean isEligible() {
            return machine.duty() == Duty.WRITING_READER && promotion.hasJoined();
        }

        @Override
        public void hasRole(Duty duty) {
            machine.hasRole(duty);
        }
    }

    /// Simulates the requests that a joining node sends to a cluster member. The simulated member admits the node
    /// without checking invitations or keys.
    private final class JoinCalls implements PeerCalls {
        @Override
        public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
            Member self = process.machine().member();
            SimulatedProcess asked = simulation.machine(peer.address().port()).process();
            if (asked == null
                    || asked == process
                    || !simulation.log().isTogether(self, asked.machine().member())) {
                return CompletableFuture.failedFuture(new IOException("no answer"));
            }
            if (method.equals(VoterSlots.ASK)) {
                var _ = asked.upkeep().seats.give(self.store());
            } else if (!asked.members().readers().contains(self)) {
                boolean writes = process.machine().duty() == Duty.WRITING_READER;
                Standing standing = writes ? Standing.WRITING_READER : STANDINGS.get(method);
                var _ = asked.consensus().change(new MemberChange(self, Objects.requireNonNull(standing, method)));
            }
            return CompletableFuture.completedFuture(Bytes.EMPTY);
        }

        @Override
        public void close() {}
    }

    private final class WitnessedServers implements WitnessStore.Servers {
        @Override
        public Set<Digest> everywhere(List<Digest> contents) {
            Holders holders = process.transfer().search().holders(contents);
            return contents.stream()
                    .filter(one -> holders.of(one).containsAll(servers()))
                    .collect(Collectors.toSet());
        }

        @Override
        public Set<Digest> claimed(List<Digest> contents) {
            return process.transfer().search().claimants(contents).byContent().keySet();
        }

        @Override
        public boolean lackNothing() {
            long logIndex = process.catalog().appliedIndex();
            return areAnswering()
                    && servers().stream()
                            .map(server -> Objects.requireNonNull(
                                    simulation.machineOf(server).process()))
                            .allMatch(server -> server.asking(
                                    () -> server.replica().status().join().placedIndex() >= logIndex));
        }

        @Override
        public boolean areAnswering() {
            return servers().size() > 1
                    && process.transfer().search().answering(servers()).containsAll(servers());
        }

        private List<NodeId> servers() {
            return SimulatedTransfer.nodes(process.members().servers());
        }
    }

    HolderSurvey survey() {
        return survey;
    }

    /// Counts how many copies of each file content would remain if `voter` were removed. The method runs the
    /// background task that counts the copies only once, so the result may be incomplete.
    HolderCount firstCountWithout(NodeId voter) {
        var _ = keeper.holdersWithout(voter);
        var _ = process.blocking(keeper::work);
        return keeper.holders();
    }

    HolderCount holders() {
        return keeper.holders();
    }
}
