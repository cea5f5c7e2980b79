package dev.lockstep.interfaces.node;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.cluster.members.RecoveryId;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.history.lock.LockHandover;
import dev.lockstep.history.lock.LockLeases;
import dev.lockstep.history.lock.Locks;
import dev.lockstep.history.verify.Barrier;
import dev.lockstep.history.verify.CatalogComparison;
import dev.lockstep.history.verify.DeepVerify;
import dev.lockstep.history.verify.FolderAudit;
import dev.lockstep.history.verify.FolderComparison;
import dev.lockstep.history.verify.Gathering;
import dev.lockstep.history.verify.Scrub;
import dev.lockstep.history.verify.SelfCheck;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import dev.lockstep.interfaces.node.status.EditTrace;
import dev.lockstep.interfaces.node.status.PathReport;
import dev.lockstep.replication.replica.FolderReplica;
import java.io.IOException;
import java.time.InstantSource;

/// Waits until the folders of all nodes are up to date, and compares them. The checks run on request and
/// periodically in the background. The cluster locks are built on the same waiting.
public final class Verification {
    private static final String PREFIX = "verify.";

    private final Barrier barrier;
    private final FolderComparison folders;
    private final DeepVerify deepVerify;
    private final CatalogComparison catalogs;
    private final EditTrace trace;
    private final PathReport paths;
    private final SelfCheckRunner own;
    private final Locks locks;

    Verification(
            ThisRun run,
            Endpoint endpoint,
            Storage storage,
            Agreement agreement,
            Replication replication,
            IgnoreCheck rules) {
        FolderReplica replica = replication.replica();
        FolderIndex index = storage.stores().index();
        Members members = agreement.members();
        PeerQuestions questions = agreement.questions();
        PeerQuestions withFolder =
                new PeerQuestions(endpoint.self(), endpoint.port(), members::withFolder, members::all);
        Scrub scrub = run.life()
                .add(new Scrub(
                        index, storage.folder(), replica.repairs()::replaceDamaged, replica.repairs()::scanEdited));
        FolderAudit audit = new FolderAudit(run.node(), storage.catalog(), index, storage.folder());
        this.barrier = new Barrier(
                run.node(), agreement.consensus(), replica, replication.watch(), withFolder, members::isReader);
        this.locks = new Locks(
                storage.catalog(),
                agreement.consensus(),
                agreement.progress(),
                new LockHandover(
                        storage.catalog(),
                        barrier,
                        new LinkTargets(Bytes.utf8(storage.folder().location().toString()))),
                new LockLeases(run.node(), System::nanoTime, InstantSource.system()),
                () -> RecoveryId.tokenOffset(members.recovery()));
        this.deepVerify = new DeepVerify(run.node(), scrub, questions, run.life()::fail);
        this.folders = new FolderComparison(
                barrier,
                run.terms().isWitness() ? _ -> audit.catalogOnly() : audit::tree,
                () -> storage.catalog().read(Catalog.View::entries),
                deepVerify,
                questions);
        this.catalogs = agreement.comparison();
        this.trace = new EditTrace(run.node(), replica, questions, InstantSource.system());
        this.paths = new PathReport(
                run.node(),
                storage.folder(),
                replica,
                withFolder,
                new PathReport.Surroundings(
                        rules,
                        () -> agreement.consensus().status().hasQuorum(),
                        agreement.consensus()::readIndex,
                        replication.transfer()::receiving));
        this.own = new SelfCheckRunner(
                run,
                storage.stores(),
                replica,
                audit,
                () -> !replication.transfer().receiving().isEmpty());
        endpoint.port().serve(PREFIX, (_, method, request) -> serve(method, request));
    }

    void begin(ThisRun run, PeerQuestions peers) {
        Lifecycle life = run.life();
        if (!run.terms().isWitness()) {
            life.add(own).start(life::fail);
        }
        life.every("locks", Locks.SWEEP_EVERY, locks::sweep);
        life.every("catalog-comparison", CatalogComparison.ASK_EVERY, () -> catalogs.compare(peers, life::fail));
    }

    private Bytes serve(String method, Bytes request) throws IOException, InterruptedException {
        return switch (method) {
            case Barrier.PLACED -> barrier.placed(request);
            case Gathering.COMMITTED -> barrier.gathering().committed(request);
            case DeepVerify.DEEP -> deepVerify.serve(request);
            case CatalogComparison.DIGESTS -> catalogs.encode();
            case EditTrace.TRACE -> trace.answer(request);
            case PathReport.STATE -> paths.answer(request);
            case FolderComparison.TREE -> folders.tree(request);
            default -> throw CodedException.unknownCall(method);
        };
    }

    public Barrier barrier() {
        return barrier;
    }

    public Locks locks() {
        return locks;
    }

    public FolderComparison folders() {
        return folders;
    }

    public PathReport paths() {
        return paths;
    }

    public EditTrace trace() {
        return trace;
    }

    SelfCheck.State selfCheck() {
        return own.state();
    }
}
