package dev.lockstep.node;

import dev.lockstep.cluster.PeerQuestions;
import dev.lockstep.consensus.Consensus;
import dev.lockstep.consensus.PeerCalls;
import dev.lockstep.content.ContentStore;
import dev.lockstep.retention.HistoryKeeper;
import dev.lockstep.retention.Redundancy;
import dev.lockstep.retention.StagedSweep;
import dev.lockstep.retention.WitnessStore;
import dev.lockstep.transfer.ContentSearch;
import dev.lockstep.transfer.Transfer;
import java.time.InstantSource;

/// Keeps old and undone contents on enough servers, and within their limits.
record ContentUpkeep(Redundancy.Sources sources, HistoryKeeper history, HolderSurvey holders, UndoneKeeper undone) {
    /// Answers the calls of peers for contents from now on.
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

    void begin(ThisRun run, Storage storage, Agreement agreement, Replication replication) {
        Lifecycle life = run.life();
        ContentStore contents = storage.contents();
        ContentSearch search = replication.search();
        if (run.terms().isWitness()) {
            WitnessStore store =
                    new WitnessStore(contents, new WitnessedServers(agreement.questions(), search, storage.catalog()));
            contents.makesRoom(store);
            life.every("deposit", WitnessStore.ROUND, store::tryRound);
        } else {
            contents.makesRoom(history.roomMaker());
            life.paced("history", history::round);
            Consensus consensus = agreement.consensus();
            StagedSweep sweep = new StagedSweep(sources, new StagedSweep.Log(consensus::readIndex, consensus::propose));
            life.every("staged", StagedSweep.ROUND, sweep::tryRound);
            life.paced("undone", undone::round);
        }
    }
}
