package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.RemovedFromCluster;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.OptionAgreement;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.Places;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.history.edit.CopyRemoval;
import dev.lockstep.history.rewind.FirstImport;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.node.checks.FolderAccess;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import dev.lockstep.interfaces.node.checks.LeasePermission;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.status.CatchUpProgress;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import dev.lockstep.interfaces.node.status.HistoryStatus;
import dev.lockstep.interfaces.node.status.HolderStatus;
import dev.lockstep.interfaces.node.status.LoosePlace;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.OwnPlace;
import dev.lockstep.interfaces.node.status.PodStatus;
import dev.lockstep.interfaces.node.status.Readiness;
import dev.lockstep.interfaces.node.status.StageTime;
import dev.lockstep.interfaces.node.status.StateUse;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.ReplicaStatus;
import dev.lockstep.replication.transfer.Receiving;
import dev.lockstep.replication.watch.WatchState;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/// A running node. It starts its subsystems in dependency order, and stops them when it is closed. Thread-safe.
public final class Node implements AutoCloseable {
    private final long startedMillis = System.currentTimeMillis();
    private final ThisRun run;
    private final Endpoint endpoint;
    private final Storage storage;
    private final Agreement agreement;
    private final Replication replication;
    private final Queries queries;
    private final Editing editing;
    private final ContentUpkeep upkeep;
    private final Verification verification;
    private final MemberDuties.Running duties;

    private final NodeConfig config;
    private final Consensus consensus;
    private final FolderReplica replica;
    private final FolderAccess folderAccess;
    private final IgnoreCheck ignoreCheck;
    private final Readiness readiness = new Readiness(System::nanoTime);
    private final FolderCatchUp catchUp;
    private final CatchUpProgress progress = new CatchUpProgress(System::nanoTime);
    /// The warning to show if this process may not take file leases, or empty if there is no problem; see
    /// [LeasePermission#lack].
    private final Optional<String> noLeases;

    /// Starts a node, and returns when the node takes part in the cluster. If the cluster has not been founded
    /// yet, waits indefinitely for the other founding nodes.
    ///
    /// @param tell prints a line on the terminal
    /// @param failed receives the cause of a fatal error, after which the process must exit
    /// @throws StartRefused if the node cannot start; the message gives the cause and the remedy in one line
    public static Node start(NodeConfig config, Consumer<String> tell, Consumer<Throwable> failed)
            throws StartRefused, IOException, InterruptedException {
        return start(config, () -> 1, tell, failed);
    }

    /// Like [#start(NodeConfig, Consumer, Consumer)], for one of several folders.
    ///
    /// @param folders supplies the number of folders on this machine
    public static Node start(NodeConfig config, IntSupplier folders, Consumer<String> tell, Consumer<Throwable> failed)
            throws StartRefused, IOException, InterruptedException {
        Lifecycle life = new Lifecycle(tell, failed);
        try {
            return new Node(ThisRun.begin(config, life), folders);
        } catch (StartRefused | IOException | InterruptedException | RuntimeException | Error failure) {
            life.close();
            throw failure;
        }
    }

    private Node(ThisRun run, IntSupplier folders) throws StartRefused, IOException, InterruptedException {
        Lifecycle life = run.life();
        CopyRemoval copyRemoval = new CopyRemoval();
        this.run = run;
        this.config = run.config();
        this.endpoint = Endpoint.open(run);
        this.storage = Storage.open(run, endpoint.identity(), folders);
        this.agreement = Agreement.start(run, endpoint, storage, copyRemoval::passed);
        this.consensus = agreement.consensus();
        this.replication = Replication.open(run, endpoint, storage, agreement);
        this.replica = replication.replica();
        this.catchUp = new FolderCatchUp(replication.catchUp()::logIndex, agreement.driver()::installedIndex, replica);
        this.queries = Queries.of(storage, agreement, replication);
        this.editing = Editing.of(run.node(), storage, agreement, replication);
        this.upkeep = ContentUpkeep.open(run, endpoint, storage, agreement, replication);
        this.folderAccess = life.add(new FolderAccess(config.folder(), storage.catalog()));
        this.ignoreCheck = new IgnoreCheck(storage.folder(), storage.catalog());
        this.verification = new Verification(run, endpoint, storage, agreement, replication, ignoreCheck);
        this.noLeases = isWitness()
                ? Optional.empty()
                : new LeasePermission(Machine.real().proc()).lack(config.folder());
        noLeases.ifPresent(why -> life.tell("warning: " + why));

        logEvents(life);
        FirstImport firstImport = firstImport();
        firstImport.begin(storage.stores().index());
        replication.begin(run, storage, agreement.driver());
        if (!isWitness()) {
            life.add(copyRemoval).start(storage.catalog(), consensus, replica);
            life.every("equal-copies", CopyRemoval.REVIEW_EVERY, copyRemoval::review);
        }
        upkeep.begin(run, endpoint.self(), storage, agreement, replication);
        verification.begin(run, agreement.withWitness());
        endpoint.answers().running(members());
        if (config.asksForOwnerNumbers()) {
            life.paced("owners", editing.owners().asking(life::tell));
        }
        OptionAgreement extended = new OptionAgreement(
                OptionAgreement.Option.extendedAttributes(config.policy().extendedAttributes()),
                members(),
                storage.catalog());
        if (!extended.isOn()) {
            life.paced("extended-attributes", extended.asking(life::tell));
        }
        serve(FirstImport.CALL, (_, _, _) -> firstImport.answer());
        life.paced("first-import", () -> firstImport.watch(replica));
        life.paced("catch-up", editing.owners().first(extended.first(replication.catchUp()::round)));
        this.duties = new MemberDuties(run, endpoint, agreement).begin(replication, upkeep.holders());
    }

    private void logEvents(Lifecycle life) {
        EventLog.started(config.node());
        EventLog events = new EventLog(storage.catalog(), replication.catchUp()::isDone);
        agreement.driver().listens(events::applied);
        life.atClose(events::summarize);
        life.every("event-log", EventLog.SEE_EVERY, () -> events.see(consensus.status(), consensus.members()));
        life.every("event-summary", EventLog.SUMMARIZE_EVERY, events::summarize);
    }

    /// Stops the node because of a fatal error in an external component, such as the API server.
    public void fail(Throwable cause) {
        run.life().fail(cause);
    }

    /// Gives up the memory that only a burst of changes needs.
    public void dropCaches() {
        consensus.dropCachedEntries();
    }

    /// Returns whether a node failed because it was removed from its cluster. In that case the node's disk is
    /// healthy, so the node can shut down cleanly.
    public static boolean isRemoval(Throwable cause) {
        return cause instanceof RemovedFromCluster;
    }

    public NodeId id() {
        return config.node();
    }

    /// Returns the id of the cluster, which `lockstep recover` changes.
    public String cluster() {
        return endpoint.identity().cluster() + "." + Long.toHexString(members().recovery());
    }

    public Members members() {
        return agreement.members();
    }

    public boolean isVoter() {
        return members().list().stream().anyMatch(member -> member.node().equals(config.node()));
    }

    public boolean hasJoined() {
        return duties.promotion().hasJoined();
    }

    public HolderSurvey holders() {
        return upkeep.holders();
    }

    public Verification verification() {
        return verification;
    }

    public Queries queries() {
        return queries;
    }

    public FirstImport firstImport() {
        return new FirstImport(
                run.node(), storage.catalog(), storage.stores().index().historyNotes(), agreement.questions());
    }

    public Editing editing() {
        return editing;
    }

    // --- calls between members ---

    public NodeLinks lines() {
        return replication.lines();
    }

    public PeerQuestions questions() {
        return agreement.questions();
    }

    /// Registers a service for remote calls from other members. The service receives each call whose method name
    /// begins with `prefix`.
    public void serve(String prefix, PeerCalls.Service service) {
        endpoint.port().serve(prefix, service);
    }

    // --- state ---

    /// Reads the current catalog; see [Catalog#walk].
    public <T extends @Nullable Object> T read(Function<Catalog.View, T> reader) {
        return storage.catalog().walk(reader);
    }

    /// @param listener receives each commit on the thread that applies commits, and must not block
    public void listens(Consumer<Applied> listener) {
        agreement.driver().listens((applied, _) -> listener.accept(applied));
    }

    /// Replicates the deletions that the node has held back as a safety measure. Call this when an administrator
    /// has confirmed the deletions.
    public void resumeDeletions() throws IOException {
        if (status().olderFolder()) {
            throw new IOException("the folder of " + id() + " was restored to an older state: run either lockstep"
                    + " resume --restore or lockstep resume --rollback");
        }
        replica.repairs().resumeDeletions();
    }

    /// Makes the files on all nodes match this node's folder. Call this to accept the older files after this
    /// folder was restored to an older state, for example from a backup.
    public void rollBack() throws IOException {
        if (!status().olderFolder()) {
            throw new IOException("the folder of " + id()
                    + " was not restored to an older state, so there is nothing to roll back; to return to an earlier"
                    + " state, use lockstep rewind");
        }
        replica.repairs().rollBack();
    }

    /// Fetches the files that are missing from the folder, instead of replicating their deletion. If the folder
    /// was restored to an older state, brings the folder up to date.
    public void restoreMissing() throws IOException {
        NodeStatus status = status();
        if (status.missing() == 0 && !status.olderFolder()) {
            throw new IOException(
                    id() + " has not reported any missing files, so there is nothing to restore; run lockstep status"
                            + " for details");
        }
        replica.repairs().restoreMissing();
    }

    /// Confirms that the disk at a mount point inside the folder was replaced on purpose. If no disk is mounted
    /// at `directory`, the node treats the path as an ordinary directory from then on.
    public void acceptDisk(RelativePath directory) {
        replica.repairs().acceptDisk(directory);
    }

    /// Returns whether a load balancer should send requests to this server. See [Readiness] and [FolderCatchUp].
    ///
    /// @throws java.util.concurrent.CompletionException if the control loop does not answer in time
    public boolean isReady() {
        ConsensusStatus status = consensus.status();
        return replica.isRepaired()
                && !run.lastRun().isRecovering(replica.handledIndex())
                && readiness.isReady(
                        catchUp.isDone(),
                        status.hasQuorum() && status.leader() != null,
                        members().list().size() == 2 && isVoter());
    }

    public boolean hasQuorum() {
        return consensus.status().hasQuorum();
    }

    /// Returns whether this node is a witness, which votes but has no copy of the folder.
    public boolean isWitness() {
        return run.terms().isWitness();
    }

    /// Returns the reason why files cannot be changed through this node, or empty if changes are allowed.
    public Optional<String> refusal() {
        return run.terms().refusal(config.node());
    }

    public NodeConfig config() {
        return config;
    }

    public List<StateUse> stateUse() throws IOException {
        return StateUse.of(config.state(), config.folder());
    }

    public Address address() {
        return config.address();
    }

    public void announceApi(Address api) throws IOException {
        run.directory().announceApi(api.toString());
    }

    public FolderTop top() {
        return endpoint.top();
    }

    public FolderAccess folderAccess() {
        return folderAccess;
    }

    public IgnoreCheck ignoreCheck() {
        return ignoreCheck;
    }

    /// Returns the longest time that the folder's control loop has spent on one task; see
    /// [dev.lockstep.replication.replica.core.LongestTask].
    public Duration longestTask() {
        return replica.times().longestTask().get();
    }

    /// Returns how many file transfers fell back to remote procedure calls, because the streaming connection
    /// failed or could not be opened.
    public long streamFallbacks() {
        return replication.transfer().streamFallbacks();
    }

    /// Returns the number of bytes that this node has sent to its peers since it started.
    public long sentBytes() {
        return endpoint.port().sentBytes();
    }

    /// Returns the number of commits that are not completely written to the folder yet. While the control loop is
    /// busy or still comparing the folder, only the commits that it has not received are counted.
    public long lag() {
        long committed = consensus.status().commitIndex();
        long placed = replica.placedIndex()
                .completeOnTimeout(0L, 1, TimeUnit.SECONDS)
                .exceptionally(_ -> 0L)
                .join();
        return Math.max(0, committed - (placed == 0 ? replica.handledIndex() : placed));
    }

    public long historyBytes() {
        return upkeep.history().bytes();
    }

    public List<StageTime> stageTimes() {
        return replica.times().all().stream().map(StageTime::of).toList();
    }

    public NodeStatus status() {
        ConsensusStatus log = consensus.status();
        ReplicaStatus folder = FolderCatchUp.await(replica.status());
        WatchState watch = replication.watch().state();
        List<Places.Mount> places = Places.ofMachine().of(config.folder());

        return new NodeStatus(
                config.node().value(),
                Build.VERSION,
                Build.COMMIT.isEmpty() ? null : Build.COMMIT,
                startedMillis,
                log.role().name().toLowerCase(Locale.ROOT),
                log.leader() == null ? null : log.leader().value(),
                log.term(),
                log.commitIndex(),
                log.appliedIndex(),
                folder.placedIndex(),
                log.snapshotIndex(),
                folder.pending(),
                folder.pendingPaths().stream().map(RelativePath::toString).toList(),
                PathProblem.of(folder.waiting()),
                folder.isFindingMore(),
                folder.toPlace(),
                folder.placedEntries(),
                PathProblem.of(folder.unplaceable()),
                PathProblem.of(folder.noRoom()),
                PathProblem.of(folder.unreadable()),
                PathProblem.of(folder.changing()),
                ignoreCheck.after(PathProblem.of(folder.unsupported())),
                folder.ownersUnset(),
                PathProblem.of(folder.droppedBits()),
                places.stream().map(OwnPlace::of).toList(),
                LoosePlace.of(places),
                noLeases.orElse(null),
                endpoint.port().misfits(),
                duties.listed().ofOtherClusters(),
                PodStatus.of(PodFiles.beside(config.state())),
                storage.catalog().read(view -> view.conflictCopyCount()),
                folder.entries(),
                storage.catalog().read(view -> view.fileBytes()),
                watch.isOk() ? "ok" : "degraded",
                watch.degraded(),
                watch.isOk() ? null : watch.code().text(),
                watch.directories(),
                folder.deletionsHalted(),
                folder.deletionsHalted() == null ? null : folder.haltCode().text(),
                folder.missing(),
                folder.isOlder(),
                log.hasQuorum(),
                isInSync(log, folder),
                isWitness() || catchUp.hasFiles() ? null : progress(folder),
                config.folder().toString(),
                diskBytes(FileStore::getTotalSpace),
                diskBytes(FileStore::getUsableSpace),
                storage.disk().status(),
                upkeep.history().bytes(),
                HistoryStatus.of(upkeep.history().reach(), editing.eraser().unfinished()),
                isWitness()
                        ? HolderStatus.OF_WITNESS
                        : HolderStatus.of(upkeep.history().holders()),
                upkeep.undone().status(),
                ProcessHandle.current().pid(),
                replication.transfer().receiving().stream()
                        .map(NodeStatus.Incoming::of)
                        .toList(),
                peers(log),
                verification.selfCheck(),
                NodeStatus.Databases.of(folder.databases()));
    }

    private boolean isInSync(ConsensusStatus log, ReplicaStatus folder) {
        return replication.catchUp().isDone()
                && folder.isSettled()
                && log.hasQuorum()
                && folder.handledIndex() >= log.appliedIndex()
                && log.appliedIndex() >= log.commitIndex();
    }

    private CatchUpStatus progress(ReplicaStatus folder) {
        if (!replication.catchUp().isDone()) {
            return CatchUpStatus.UNKNOWN;
        }
        long receivedBytes = replication.transfer().receiving().stream()
                .mapToLong(Receiving::receivedBytes)
                .sum();
        return progress.of(
                storage.catalog().read(view -> new CatchUpProgress.Totals(view.entries(), view.fileBytes())),
                new CatchUpProgress.Totals(
                        folder.entries(), storage.stores().index().fileBytes() + receivedBytes),
                folder.toPlace());
    }

    @FunctionalInterface
    private interface Measure {
        long of(FileStore disk) throws IOException;
    }

    private long diskBytes(Measure measure) {
        try {
            return measure.of(Files.getFileStore(config.folder()));
        } catch (IOException unknown) {
            return -1;
        }
    }

    private List<NodeStatus.PeerStatus> peers(ConsensusStatus log) {
        List<NodeStatus.PeerStatus> peers = new ArrayList<>();
        for (Member member : consensus.members().voters()) {
            log.peers().stream()
                    .filter(peer -> peer.node().equals(member.node()))
                    .findFirst()
                    .ifPresent(peer -> peers.add(new NodeStatus.PeerStatus(
                            member.node().value(),
                            member.address().toString(),
                            peer.matchIndex(),
                            peer.matchIndex() < 0 ? -1 : Math.max(0, log.commitIndex() - peer.matchIndex()),
                            peer.silentMillis())));
        }
        return peers;
    }

    @Override
    public void close() {
        run.life().close();
    }
}
