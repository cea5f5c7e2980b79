package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.history.erase.ErasingMember;
import dev.lockstep.history.erase.ErasureLoop;
import dev.lockstep.history.retention.HistoryKeeper;
import dev.lockstep.history.retention.HistoryPeriods;
import dev.lockstep.history.retention.MarkNotes;
import dev.lockstep.history.retention.Redundancy;
import dev.lockstep.history.retention.StagedSweep;
import dev.lockstep.history.retention.WitnessStore;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Transfer;
import java.time.InstantSource;
import java.util.Optional;

/// The background tasks that maintain stored file contents. These tasks copy file versions to enough servers,
/// prune the history and the copies of reverted files according to the configured limits, and carry out
/// `lockstep erase`.
record ContentUpkeep(Redundancy.Sources sources, HistoryKeeper history, HolderSurvey holders, UndoneKeeper undone) {
    /// Creates the tasks without starting them, and begins to answer the requests of peers for file contents.
    static ContentUpkeep open(
            ThisRun run, Endpoint endpoint, Storage storage, Agreement agreement, Replication replication) {
        PeerQuestions questions = agreement.questions();
        ContentSearch search = replication.search();
        Redundancy.Sources sources = new Redundancy.Sources(
                run.node(),
                questions::addressees,
                storage.catalog(),
                storage.contents(),
                search,
                replication.replica(),
                System::nanoTime);
        HistoryKeeper history = new HistoryKeeper(
                sources,
                storage.stores().index(),
                agreement.progress(),
                () -> run.config().tuned().retention(),
                InstantSource.system(),
                run.runningTime()::since);
        HolderSurvey holders = new HolderSurvey(run.node(), questions::call, search, history);
        PeerCalls.Service contents = (caller, method, request) -> method.equals(HolderSurvey.WITHOUT)
                ? holders.serve(request)
                : replication.lines().serveContent(caller, method, request);
        endpoint.port().serve(Transfer.PREFIX, contents);
        return new ContentUpkeep(
                sources,
                history,
                holders,
                UndoneKeeper.of(run.config(), storage.stores().undone(), run.runningTime(), search));
    }

    void begin(ThisRun run, Member self, Storage storage, Agreement agreement, Replication replication) {
        Lifecycle life = run.life();
        ContentStore contents = storage.contents();
        ContentSearch search = replication.search();
        Consensus consensus = agreement.consensus();
        ErasureLoop erasures = new ErasureLoop(
                new ErasingMember(self, storage.stores(), replication.replica(), consensus, search, System::nanoTime),
                logIndex -> run.terms().isWitness() || history.knownErasure() >= logIndex);
        life.paced("erasure", () -> erasures.round(agreement.progress()));
        if (run.terms().isWitness()) {
            WitnessStore store =
                    new WitnessStore(contents, new WitnessedServers(agreement.questions(), search, storage.catalog()));
            contents.setReclaimer(store);
            life.every("deposit", WitnessStore.ROUND, store::tryRound);
        } else {
            contents.setReclaimer(history.spaceReclaimer());
            StagedSweep sweep = new StagedSweep(sources, new StagedSweep.Log(consensus::readIndex, consensus::propose));
            life.every("staged", StagedSweep.ROUND, sweep::tryRound);
            contents.mover().ifPresent(mover -> life.paced("history-mover", () -> Optional.of(mover.round())));
            life.paced("undone", undone::round);
            MarkNotes marks = new MarkNotes(storage.catalog(), consensus, search::open);
            life.every("marks", MarkNotes.ROUND, marks::round);
            HistoryPeriods periods = new HistoryPeriods(
                    storage.catalog(),
                    consensus,
                    () -> run.config().tuned().retention(),
                    InstantSource.system(),
                    run.runningTime()::since);
            life.paced("history", () -> {
                periods.round();
                return history.round();
            });
        }
    }
}
