package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.members.CatchUp;
import dev.lockstep.cluster.members.MarkerKeeper;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.cluster.members.survey.LinkSurvey;
import dev.lockstep.disk.owners.MachineAccounts;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.LoopThread;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Transfer;
import dev.lockstep.replication.watch.FolderWatch;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/// The replication subsystem of a node: the control loop of the folder, the inotify watch that wakes the loop,
/// and the transfer of file contents.
///
/// @param start a number that increases each time the node starts
record Replication(
        FolderReplica replica,
        FolderWatch watch,
        Transfer transfer,
        ContentSearch search,
        NodeLinks lines,
        CatchUp catchUp,
        long start) {
    /// Creates the subsystem, which immediately serves file contents to peers. The folder is not scanned or
    /// changed until [#begin] is called.
    static Replication open(ThisRun run, Endpoint endpoint, Storage storage, Agreement agreement)
            throws StartRefused, IOException {
        Lifecycle life = run.life();
        PeerPort port = endpoint.port();
        Members members = agreement.members();
        PeerQuestions questions = agreement.questions();
        Supplier<List<NodeId>> voters = agreement.withWitness()::addressees;
        Transfer transfer = life.add(new Transfer(
                run.node(),
                new Transfer.Reach(voters, members::witness, questions::carry, endpoint.lines()),
                Optional.of(peer -> port.streams().open(questions.target(peer))),
                storage.contents(),
                Transfer.Threads.virtual()));
        LinkSurvey survey = new LinkSurvey(
                run.node(),
                members,
                agreement.consensus(),
                questions,
                endpoint.lines(),
                run.config().state());
        NodeLinks lines = new NodeLinks(
                endpoint.lines(), survey, members, transfer, run.config().tuning()::rates);
        port.serve(LinkSurvey.PREFIX, (_, method, request) -> survey.serve(method, request));
        life.paced("lines", lines::round);
        transfer.shareWith(() -> members.readers().stream().map(Member::node).toList());
        port.streams().serve(transfer::serve);
        long start = run.directory().nextStart(InstantSource.system());
        Proposer.Cluster log = new Proposer.Cluster(
                new ReaderGate(run.terms(), run.node(), agreement.consensus())::propose,
                agreement.consensus()::windowBytes);
        ClusterLink link = new ClusterLink(
                endpoint.identity().cluster().toString(),
                run.node(),
                endpoint.identity().incarnation(start),
                transfer,
                log,
                proposal -> storage.catalog().encode(new Command.Propose(proposal)));
        // The replica and the inotify watch need references to each other. The replica therefore gets the
        // watch through a future. This is safe, because neither object calls the other before both have
        // started.
        CompletableFuture<FolderWatch> later = new CompletableFuture<>();
        FolderReplica replica = replica(run, storage.stores(), link, later::resultNow);
        FolderWatch watch = life.add(FolderWatch.open(
                storage.folder(),
                run.directory().part("barrier"),
                storage.staging().echo(),
                replica::hint,
                life::fail));
        later.complete(watch);
        if (endpoint.identity().isJoiner()) {
            replica.markAsJoiner();
        }
        replica.limitDatabases(() -> run.config().tuning().values().databaseRate());
        return new Replication(
                replica,
                watch,
                transfer,
                new ContentSearch(run.node(), questions::others, questions::call, storage.contents(), transfer),
                lines,
                new CatchUp(agreement.consensus(), replica::handledIndex, replica::caughtUp),
                start);
    }

    private static FolderReplica replica(
            ThisRun run, FolderStores stores, ClusterLink link, Supplier<FolderWatch> watch) {
        Lifecycle life = run.life();
        ExecutorService workers = Executors.newThreadPerTaskExecutor(
                Thread.ofVirtual().name("read-", 0).factory());
        life.atClose(workers::shutdown);
        FolderReplica replica = new FolderReplica(
                run.terms().isWitness() ? stores.ofWitness() : stores,
                link,
                new FolderReplica.Scheduling(
                        (work, onDefect) -> new LoopThread("folder-loop", work, onDefect),
                        workers,
                        System::nanoTime,
                        InstantSource.system(),
                        life::fail),
                new FolderReplica.Watching(
                        () -> watch.get().drain(),
                        listed -> watch.get().listed(listed),
                        made -> watch.get().watchEmpty(made),
                        directory -> watch.get().refresh(directory)),
                FolderReplica.Thresholds.USUAL,
                MachineAccounts.SYSTEM);
        life.atClose(() -> run.lastRun().end(replica));
        return life.add(replica);
    }

    /// Starts to watch the folder and to process commits.
    void begin(ThisRun run, Storage storage, CatalogDriver driver) throws InterruptedException {
        watch.start(replica.watchScope());
        replica.prefer(run.terms().precedence());
        replica.start(run.lastRun().previousRun(), run.lastRun()::synced);
        run.life().every("marker", MarkerKeeper.CHECK_EVERY, storage.keeper()::tryToRestore);
        driver.feeds(replica);
    }
}
