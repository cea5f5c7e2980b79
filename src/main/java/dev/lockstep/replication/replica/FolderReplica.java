package dev.lockstep.replication.replica;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.disk.owners.MachineAccounts;
import dev.lockstep.disk.owners.OwnerRules;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.materialize.Appends;
import dev.lockstep.replication.materialize.DisplacedFiles;
import dev.lockstep.replication.materialize.DoubtfulFiles;
import dev.lockstep.replication.materialize.Materializer;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.replica.core.AgreedPaths;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.ControlLoop;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.OutgoingChanges;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.database.SqliteDatabases;
import dev.lockstep.replication.replica.inbound.BacklogWindow;
import dev.lockstep.replication.replica.inbound.CatchUpRuns;
import dev.lockstep.replication.replica.inbound.CommitIntake;
import dev.lockstep.replication.replica.inbound.Fetches;
import dev.lockstep.replication.replica.inbound.LocalEdits;
import dev.lockstep.replication.replica.inbound.NeededContents;
import dev.lockstep.replication.replica.inbound.PlacementProblems;
import dev.lockstep.replication.replica.inbound.Placer;
import dev.lockstep.replication.replica.inbound.PlacingOrder;
import dev.lockstep.replication.replica.inbound.PlacingRuns;
import dev.lockstep.replication.replica.inbound.StepOutcomes;
import dev.lockstep.replication.replica.inbound.Steps;
import dev.lockstep.replication.replica.outbound.ContentCopies;
import dev.lockstep.replication.replica.outbound.LocalChangeFacts;
import dev.lockstep.replication.replica.outbound.LocalChangePolicy;
import dev.lockstep.replication.replica.outbound.OlderDisks;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.OwnerSwitch;
import dev.lockstep.replication.replica.outbound.ProposalChecks;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.outbound.ProposedContents;
import dev.lockstep.replication.replica.outbound.Requested;
import dev.lockstep.replication.replica.outbound.UndoneSender;
import dev.lockstep.replication.replica.recovery.AfterPowerLoss;
import dev.lockstep.replication.replica.recovery.FirstTurn;
import dev.lockstep.replication.replica.recovery.FolderAge;
import dev.lockstep.replication.replica.recovery.Leftovers;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.replica.recovery.SyncPoint;
import dev.lockstep.replication.replica.recovery.SyncPoints;
import dev.lockstep.replication.replica.recovery.WaitingChanges;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.EventDrains;
import dev.lockstep.replication.scan.Hints;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.EditedBytes;
import dev.lockstep.replication.scan.compare.FolderScanner;
import dev.lockstep.replication.scan.compare.LargeReads;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.scan.compare.StampProof;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.scan.observed.Subtree;
import dev.lockstep.replication.watch.Hint;
import dev.lockstep.replication.watch.WatchScope;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The replica of one folder on this node. This class creates the parts of the control loop, and runs each part
/// once in every iteration ("turn") of the loop. The class has no mutable state of its own.
///
/// Thread-safe: the methods hand their work over to the control loop.
public final class FolderReplica implements AutoCloseable {
    private static final int PENDING_SHOWN = 20;
    private static final int PROBLEMS_SHOWN = 100;

    private final Scheduling scheduling;
    private final Watching watching;
    private final ControlLoop loop;
    private final Background background;
    private final FirstTurn first = new FirstTurn(this::begin);
    private final FolderStores stores;
    private final ClusterLink cluster;
    private final StageTimes times;
    private final FolderTrees trees;
    private final SqliteDatabases databases;
    private final Scans scans;
    private final Upkeep upkeep;
    private final Proposing proposing;
    private final Placing placing;
    private final BacklogWindow window;
    private final Scanning scanning;
    private final LocalBarriers barriers;
    private final Repairs repairs;
    private final PathStates paths;
    private final List<TurnTaker> turn;

    /// The threads and clocks of a replica. A simulation replaces them.
    ///
    /// @param workers runs slow reads and syncs. The caller shuts this executor down after closing the replica
    /// @param clock a monotonic clock, in nanoseconds
    /// @param wallClock provides the timestamps that users see on proposals
    /// @param failed receives an unexpected exception from the control loop, after which the node must exit
    public record Scheduling(
            ControlLoop.Factory loops,
            Executor workers,
            LongSupplier clock,
            InstantSource wallClock,
            Consumer<Throwable> failed) {}

    /// The calls that the replica makes to the inotify watch. The events of the watch arrive through [#hint].
    ///
    /// @param drain returns a future that completes once [#hint] has received all events from before the call
    /// @param listed receives each directory that a scan lists, on any thread
    /// @param watchEmpty starts watching a directory that this node has created, and returns whether the
    ///     directory is still empty
    /// @param refresh see `FolderWatch.refresh`
    public record Watching(
            Supplier<CompletableFuture<Void>> drain,
            Consumer<RelativePath> listed,
            Predicate<RelativePath> watchEmpty,
            Consumer<RelativePath> refresh) {}

    /// @param hasRuns false if no change counts as plain, so that a test can compare runs with plans
    /// @param rescanEvery the minimum pause between full scans, which find changes that had no event
    /// @param windowMax the maximum number of out-of-sync entries that are kept in memory. Further entries are
    ///     stored on disk, in the folder index
    /// @param changesBytesMax the heap for local changes, see [HeapBounds]
    public record Thresholds(boolean hasRuns, Duration rescanEvery, int windowMax, int changesBytesMax) {
        public static final Thresholds USUAL = new Thresholds(
                true,
                Duration.ofSeconds(Long.getLong("lockstep.rescanSeconds", 60)),
                HeapBudget.REMOTE_CHANGES.bytes() / Backlog.ENTRY_BYTES,
                HeapBudget.LOCAL_CHANGES.bytes());
    }

    /// The parts of the control loop that detect local changes on disk.
    private record Detection(
            Hints hints,
            SmallContents small,
            StampProof proof,
            FolderScanner scanner,
            CloseOrder closed,
            Scans scans) {}

    /// The parts of the control loop that keep the folder index consistent with the disk after restarts, power
    /// losses and lost inotify events.
    private record Upkeep(
            DoubtfulFiles doubtful, Recovery recovery, Rescans rescans, FolderAge age, SyncPoints syncPoints) {}

    /// The parts of the control loop that propose local changes and receive the commits from the Raft log.
    private record Proposing(
            LocalChangePolicy localChanges,
            OpenProposals proposals,
            OlderDisks older,
            ProposalGate gate,
            CommitIntake intake) {}

    /// The parts of the control loop that write committed changes to the folder.
    private record Placing(Materializer materializer, Steps steps, PlacementProblems problems) {}

    public FolderReplica(
            FolderStores stores,
            ClusterLink cluster,
            Scheduling scheduling,
            Watching watching,
            Thresholds thresholds,
            MachineAccounts accounts) {
        LongSupplier clock = scheduling.clock();
        this.scheduling = scheduling;
        this.watching = watching;
        this.stores = stores;
        this.cluster = cluster;
        this.times = new StageTimes(clock);
        this.loop = times.longestTask().measured(scheduling.loops(), this::takeTurn, scheduling.failed());
        this.background = new Background(scheduling.workers(), loop);
        Catalog catalog = stores.catalog();
        Owners owners = new Owners(
                accounts,
                clock,
                new OwnerRules(catalog::hasOwnerNumbers, catalog::hasLongLists),
                catalog::extendedAttributes);
        HeapBounds bounds =
                new HeapBounds(stores.index().workspace(), thresholds.windowMax(), thresholds.changesBytesMax());
        OutgoingChanges outgoing = new OutgoingChanges(stores.index(), bounds);
        DeletionGuard guard = new DeletionGuard(stores.root(), stores.index());
        ObservedFolder disk = new ObservedFolder(
                stores.root(),
                stores.index(),
                outgoing.observation(),
                owners,
                new FolderRules(stores.root(), () -> watching.refresh().accept(RelativePath.ROOT)),
                guard,
                outgoing);

        Backlog backlog = new Backlog(stores.catalog(), stores.index(), outgoing, clock);
        this.trees = new FolderTrees(stores.catalog(), new AgreedPaths(stores, disk.rules()), disk, backlog);
        StepRetries retries = new StepRetries(backlog.incoming(), clock);
        StampProof proof = new StampProof(clockTickNanos(stores.staged()), scheduling.wallClock());
        this.databases = new SqliteDatabases(
                trees,
                stores,
                cluster,
                retries,
                new SqliteDatabases.Timing(proof, clock, scheduling.wallClock()),
                background);
        Detection detection = detection(disk, proof, retries);
        this.scans = detection.scans();
        this.upkeep = upkeep(detection.proof(), thresholds.rescanEvery());
        this.proposing = proposing(detection, retries);
        this.placing = placing(detection.scanner(), retries);
        Steps steps = placing.steps();
        PlacementProblems problems = placing.problems();
        this.window = new BacklogWindow(trees, steps, problems, upkeep.rescans()::isFirstScanDone);
        OpenProposals proposals = proposing.proposals();
        ProposalGate gate = proposing.gate();
        SubtreeFiles subtrees =
                new SubtreeFiles(stores.catalog(), stores.index(), disk.observation(), trees.locations(), backlog);
        this.scanning = new Scanning(detection.hints(), trees, scans, proposals, gate, first, upkeep.recovery());
        this.barriers = new LocalBarriers(scans, subtrees, guard, steps, problems);
        this.repairs = new Repairs(trees, scans, upkeep.rescans(), proposing.older(), background);
        this.paths = new PathStates(trees, scans, subtrees, problems, scheduling.wallClock());
        this.turn = turnOrder(thresholds.hasRuns());
    }

    /// Returns the parts of the control loop in the order in which each iteration runs them. The order follows
    /// the route of a change from the disk to the Raft log. A change that does not have to wait can therefore go
    /// through several parts in one iteration.
    private List<TurnTaker> turnOrder(boolean hasRuns) {
        LongSupplier clock = scheduling.clock();
        OpenProposals proposals = proposing.proposals();
        ProposalGate gate = proposing.gate();
        Recovery recovery = upkeep.recovery();
        Planning planning = new Planning(
                trees,
                new Planning.Parts(scans, proposing.intake(), proposals, gate, placing.steps()),
                recovery,
                hasRuns,
                clock);
        BooleanSupplier areRunsAllowed = () -> hasRuns && recovery.isDone();
        return List.of(
                // OwnerSwitch corrects the owners of new files that are already scanned, so it has to run before
                // those files are proposed.
                new OwnerSwitch(trees.disk().owners(), trees.index(), trees.observation()),
                // The scan updates this node's view of the files on disk. Planning, LocalBarriers and
                // SyncPoints use that view, so they run later.
                scanning,
                // Recovery cleans up newly discovered disks before anything is written to them. Rescans runs
                // after the scan, because it checks whether the scan has finished and whether deletions were
                // halted.
                upkeep.recovery(),
                upkeep.rescans(),
                // The next two parts can request a reconciliation plan, so they run before Planning.
                proposing.older(),
                gate,
                // A catch-up takes its plain entries before a plan would compare them.
                new CatchUpRuns(trees, planning::folder, placing.steps(), areRunsAllowed, clock),
                // Planning writes committed changes to the folder, and queues local changes to be proposed.
                planning,
                // Runs follow the plan, so that a save does not wait for a slice of bulk work.
                new PlacingRuns(trees, planning::folder, placing.steps(), proposing.intake(), areRunsAllowed, clock),
                // Planning has changed the backlog of out-of-sync entries. BacklogWindow can now load more of
                // those entries into memory, or move excess entries to disk.
                window,
                // The changes that Planning has queued are sent in the same iteration, if the proposer has
                // capacity.
                proposals,
                // LocalBarriers and SyncPoints only check how far replication has progressed, so they run
                // after the parts that do the work.
                barriers,
                upkeep.syncPoints(),
                // The Steps object computes the time of the next retry. It runs late so that it sees the
                // writes that failed in this iteration.
                placing.steps(),
                // The last three parts correct owners, retry failed reverts and send the history records of reverted
                // files. The other parts see the results only in a later iteration, so the position of these three
                // does not matter.
                new OwnerRepairs(
                        trees,
                        placing.materializer(),
                        () -> first.isCaughtUp()
                                && upkeep.recovery().isDone()
                                && upkeep.rescans().isFirstDone(),
                        proposing.localChanges()::isUndoing),
                proposing.localChanges(),
                new UndoneSender(stores, cluster, proposals, background, clock));
    }

    private Detection detection(ObservedFolder disk, StampProof proof, StepRetries retries) {
        LongSupplier clock = scheduling.clock();
        Hints hints = new Hints();
        SmallContents small = new SmallContents(disk.root());
        FileKinds kinds = new FileKinds(new Appends(disk, stores.contents()), databases, databases);
        FolderScanner scanner = new FolderScanner(disk, small, proof, kinds);
        CloseOrder closed = new CloseOrder(disk, clock, new EventDrains(hints, watching.drain(), loop));
        LargeReads largeReads = new LargeReads(scanner, background, clock, this::whileReading);
        Scans.Events events = new Scans.Events(
                hints, this::afterEvents, watching.listed(), watching.refresh(), times.read::ended, retries::closed);
        return new Detection(
                hints,
                small,
                proof,
                scanner,
                closed,
                new Scans(disk, closed, scanner, largeReads, events, background, clock));
    }

    private Upkeep upkeep(StampProof proof, Duration rescanEvery) {
        LongSupplier clock = scheduling.clock();
        DisplacedFiles takenOut =
                new DisplacedFiles(stores.root(), stores.staged(), stores.contents(), scheduling.workers());
        DoubtfulFiles doubtful =
                new DoubtfulFiles(takenOut, stores.index(), trees.locations(), background, clock, scans::now);
        Leftovers leftovers = new Leftovers(stores, trees.disk(), scans, takenOut, doubtful);
        FolderAge age = new FolderAge(stores, cluster.name(), cluster.node());
        WaitingChanges waiting = new WaitingChanges(stores.index(), trees.observation());
        Recovery recovery = new Recovery(
                leftovers,
                loss -> new AfterPowerLoss(loss, trees, stores, cluster, waiting, scans.kinds()),
                proof,
                scans,
                background,
                trees.backlog());
        return new Upkeep(
                doubtful,
                recovery,
                new Rescans(trees, scans, recovery, background, rescanEvery),
                age,
                new SyncPoints(
                        stores,
                        new SyncPoints.Notes(age, waiting),
                        trees.backlog(),
                        recovery::isDone,
                        background,
                        clock));
    }

    private Proposing proposing(Detection detection, StepRetries retries) {
        LongSupplier clock = scheduling.clock();
        LocalChangePolicy localChanges =
                new LocalChangePolicy(trees, stores.undone(), stores.contents().lost(), background, clock);
        OpenProposals proposals = openProposals(detection.small(), localChanges);

        OlderDisks older =
                new OlderDisks(trees, scans, upkeep.age(), proposals, localChanges, first, () -> barrier(true));
        DeletionGuard guard = trees.disk().guard();
        upkeep.syncPoints().hurryWhile(() -> proposals.isStalled() || guard.isHaltedForAge());
        LocalChangeFacts changes = new LocalChangeFacts(trees, scans, cluster.peers(), detection.closed(), proposals);
        ProposalChecks checks = new ProposalChecks(trees, scans, proposals, retries, first);
        return new Proposing(
                localChanges,
                proposals,
                older,
                new ProposalGate(trees, times, changes, checks, proposals, first, older),
                new CommitIntake(trees, stores.contents(), proposals, retries, loop));
    }

    private OpenProposals openProposals(SmallContents small, LocalChangePolicy localChanges) {
        LongSupplier clock = scheduling.clock();
        ContentCopies copies = new ContentCopies(
                cluster.peers(),
                stores.contents(),
                loop,
                clock,
                ProposedContents.planningAgain(scans, trees.backlog()));
        ProposedContents contents = new ProposedContents(
                trees, stores.contents(), small, copies, upkeep.syncPoints(), localChanges::isUndoing);
        Proposer proposer = new Proposer(
                cluster.node(),
                cluster.incarnation(),
                cluster.log(),
                cluster.encoder(),
                loop,
                clock,
                scheduling.wallClock());
        return new OpenProposals(cluster.node(), trees, scans, times, proposer, contents, localChanges);
    }

    private Placing placing(FolderScanner scanner, StepRetries retries) {
        ObservedFolder disk = trees.disk();
        Staging staging =
                new Staging(stores.staged(), stores.contents(), stores.index(), cluster.incarnation(), disk.owners());
        Materializer materializer = new Materializer(
                disk,
                trees.locations(),
                staging,
                upkeep.doubtful(),
                new Materializer.IgnoredContents(scanner::holdsOnlyIgnored, scanner::leaveBehind),
                scanner.kinds());
        PlacingOrder order = new PlacingOrder(trees, cluster.peers(), retries, scheduling.clock());
        NeededContents needed = new NeededContents(
                trees,
                stores.contents(),
                retries,
                new Fetches(stores.contents(), cluster.peers(), retries, background));
        StepOutcomes outcomes = new StepOutcomes(trees, scans, stores.contents(), times, retries, needed);
        return new Placing(
                materializer,
                new Steps(trees, new Placer(materializer, outcomes, watching.watchEmpty()), order, needed),
                new PlacementProblems(
                        trees,
                        retries,
                        order,
                        new LocalEdits(stores.catalog(), stores.index(), disk.observation(), scans.changing())));
    }

    private static long clockTickNanos(Location directory) {
        try {
            return directory.root().clockTickNanos(directory.path());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /// Remembers the chunks of a large file that has been rewritten.
    private EditedBytes whileReading(long sizeBytes, boolean isRewritten) {
        return stores.contents()
                .knownChunks()
                .begin(isRewritten ? sizeBytes : 0)
                .map(chunks -> new EditedBytes(chunks::take, chunks::end))
                .orElse(EditedBytes.UNUSED);
    }

    private void afterEvents(Runnable task) {
        var _ = watching.drain().get().whenComplete((_, _) -> loop.execute(task));
    }

    // --- the turn ---

    /// Runs one iteration of the control loop.
    ///
    /// @return the nanoseconds until the next iteration is due, unless a task arrives earlier
    private long takeTurn() {
        try (var _ = stores.root().stay();
                var _ = stores.staged().root().stay()) {
            long nowNanos = scheduling.clock().getAsLong();
            long waitNanos = first.waitNanos(nowNanos);
            if (waitNanos > 0) {
                proposing.intake().admitAll();
                window.limit();
                return waitNanos;
            }
            turn.forEach(owner -> owner.step(nowNanos));
            return turn.stream()
                    .mapToLong(owner -> owner.restNanos(nowNanos))
                    .min()
                    .orElseThrow();
        }
    }

    /// Returns the parts that have begun to take turns, so that the simulator can check their invariants.
    List<TurnTaker> parts() {
        return first.hasBegun() ? turn : List.of();
    }

    PathStates paths() {
        return paths;
    }

    private void begin(long nowNanos) {
        proposing.proposals().resume(stores.index().proposals(cluster.node()));
        upkeep.recovery().begin(nowNanos);
        trees.disk().rules().read();
        upkeep.age().check();
        upkeep.rescans().begin(nowNanos);
    }

    /// Runs a request on the control loop, unless the caller has cancelled the returned future by then.
    private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        loop.execute(() -> {
            if (!answer.isDone()) {
                question.accept(answer);
            }
        });
        return answer;
    }

    // --- starting and stopping ---

    /// Reads the ignore rules, and returns which directories have to be watched. Call this before [#start].
    public WatchScope watchScope() {
        trees.disk().rules().read();
        return scans.watchScope();
    }

    /// Starts the control loop. The loop does not write to the folder or propose changes until [#caughtUp] is
    /// called. There is one exception: after a clean shutdown, and with the default [Precedence], the loop waits
    /// at most 10 s for that call.
    ///
    /// @param onSyncPoint receives each new sync point, on a worker thread
    public void start(PreviousRun before, Consumer<SyncPoint> onSyncPoint) {
        upkeep.syncPoints().continueFrom(before.syncedIndex(), onSyncPoint);
        upkeep.recovery().after(before);
        if (!before.wasKilled()
                && before.powerLoss().isEmpty()
                && proposing.localChanges().followsLogOrder()) {
            first.limitWait(before, scheduling.clock().getAsLong());
        }
        loop.start();
    }

    /// Sets whether local files or the cluster's files win when they differ. Any value other than
    /// [Precedence#LOG] has to be set before [#start], so that no file is compared before [#caughtUp].
    public void prefer(Precedence precedence) {
        proposing.localChanges().prefer(precedence);
    }

    /// Tells the replica that this node is not a founder of the cluster. Files that its folder had before the
    /// join may then be outdated, see [FolderAge#markAsJoiner]. Call this before [#start].
    public void markAsJoiner() {
        upkeep.age().markAsJoiner();
    }

    /// Tells the replica that the catalog has every commit that was made before the node started. The catalog is
    /// then at least as new as the files in the folder.
    public void caughtUp() {
        loop.execute(() -> {
            first.endWait(scheduling.clock().getAsLong());
            trees.backlog().requestPlan();
        });
    }

    /// Returns whether all files that a power loss has damaged have been identified. True if there was no power
    /// loss.
    public boolean isRecovered() {
        return upkeep.recovery().isDone();
    }

    /// Returns whether the repair after a power loss has ended. It ends when all damaged files are restored, or
    /// after a timeout.
    public boolean isRepaired() {
        return upkeep.recovery().isRepaired();
    }

    @Override
    public void close() {
        loop.close();
        proposing.intake().close();
    }

    /// Makes all writes durable. Call this after [#close].
    public void syncAtEnd() throws IOException {
        upkeep.syncPoints().end();
    }

    // --- events, commits and requests ---

    public void hint(Hint hint) {
        FailPoint.EVENT_HINTED.pass();
        if (scanning.hints().add(hint)) {
            loop.execute(() -> {});
        }
    }

    /// Receives one applied commit, in log order. Blocks while the catalog is too far ahead of the folder.
    public void applied(Applied applied) throws InterruptedException {
        proposing.intake().applied(applied);
    }

    /// Tells the replica that a Raft log entry without a command was applied.
    public void advanced(long logIndex) {
        loop.execute(() -> trees.backlog().handled(logIndex));
    }

    /// Reports that the catalog was replaced by a snapshot.
    public void installed(long logIndex) {
        loop.execute(() -> {
            trees.backlog().handled(logIndex);
            upkeep.rescans().compareWithCatalog();
        });
    }

    /// Proposes a change that was not made in the folder, such as a write through the API. After its commit, the
    /// change is written to the folder like a change from another node.
    ///
    /// @param paths the paths that the change affects
    /// @param change a change that is based on revisions in the catalog
    /// @param content the file content, if it is sent inside the proposal. For a larger file, call [#lease] first
    /// @param person the user who requested the change, for the journal; empty if unknown
    /// @return completes with the outcome. The result is empty if the change was not made, for example because
    ///     one of the paths has an undecided local change, or because the lease has expired
    public CompletableFuture<Optional<Outcome>> propose(
            List<RelativePath> paths, Change change, Optional<Bytes> content, String person) {
        return ask(decided -> databases.unlessInUse(
                change,
                decided,
                () -> proposing.proposals().request(paths, change, new Requested(content, person, decided))));
    }

    /// Stores the content of a large file on a majority of the voters, so that it can be used in [#propose]. The
    /// voters keep the content for two minutes, or until this node loses its Raft client session.
    ///
    /// @param copy makes the content durable on a majority; must not block
    public CompletableFuture<Void> lease(Digest content, Supplier<CompletableFuture<Void>> copy) {
        return ask(done -> proposing.proposals().copies().lease(content, copy, done));
    }

    /// Sets the source of the setting `database-rate`.
    public void limitDatabases(LongSupplier bytesPerSecond) {
        databases.limit(bytesPerSecond);
    }

    public Repairs repairs() {
        return repairs;
    }

    // --- waiting ---

    /// Waits until all earlier local changes are committed. These are the changes that had an event before this
    /// call, and the changes that were made while the node was not running.
    ///
    /// @param rescan whether to scan the whole folder as well, to find changes that had no event
    /// @return the status when the barrier passes. A later one may lack the halt that made the barrier skip changes
    public CompletableFuture<ReplicaStatus> barrier(boolean rescan) {
        Subtree all = new Subtree(RelativePath.ROOT);
        return ask(passed -> first.afterBegin(() -> addBarrier(all, rescan, passed, this::readStatus)));
    }

    /// Waits until earlier local changes are committed, like [#barrier(boolean)]. Only changes to the path `top`,
    /// to its descendants and to its ancestors are considered.
    ///
    /// @return the skipped changes: unreadable directories, files that keep changing, and halted deletions
    public CompletableFuture<AwaitedPaths> barrier(RelativePath top, boolean rescan) {
        Subtree part = new Subtree(top);
        return ask(passed -> first.afterBegin(() -> addBarrier(part, rescan, passed, () -> barriers.skipped(part))));
    }

    private <T> void addBarrier(Subtree subtree, boolean rescan, CompletableFuture<T> passed, Supplier<T> result) {
        scanning.hurry(subtree, rescan);

        if (upkeep.recovery().isDone()) {
            var _ = upkeep.doubtful().returnWritten().thenRun(() -> barriers.add(subtree, passed, result));
        } else {
            // Recovery renames some edited files. The barrier is added after the events of those renames.
            upkeep.recovery().whenDone(() -> afterEvents(() -> addBarrier(subtree, rescan, passed, result)));
        }
    }

    /// Scans the whole folder, to find changes that had no event.
    ///
    /// @return completes when the scan has finished, even if the changes cannot be committed
    public CompletableFuture<Void> scan() {
        Subtree all = new Subtree(RelativePath.ROOT);
        return ask(scanned -> first.afterBegin(() -> {
            scanning.hurry(all, true);
            barriers.addScan(all, scanned);
        }));
    }

    /// Returns the paths with uncommitted changes that [#barrier(RelativePath, boolean)] would currently wait for
    /// or skip.
    public CompletableFuture<AwaitedPaths> uncommitted(RelativePath top) {
        return ask(answer -> answer.complete(barriers.uncommitted(
                new Subtree(top), proposing.proposals().copies().lackingFreeSpace(Integer.MAX_VALUE))));
    }

    /// Waits until every commit up to `logIndex` that affects the path `top` is written to the folder. Commits to
    /// descendants and ancestors of `top` count too. Unlike [#placed], this method also waits for entries that
    /// this node currently cannot write.
    public CompletableFuture<Void> arrived(RelativePath top, long logIndex) {
        return ask(arrived -> barriers.addArrival(new Subtree(top), logIndex, arrived));
    }

    /// Returns the paths whose committed changes are not in the folder yet, and that [#arrived] would wait for.
    public CompletableFuture<AwaitedPaths> unplaced(RelativePath top, long logIndex) {
        return ask(answer -> answer.complete(barriers.unplaced(new Subtree(top), logIndex)));
    }

    /// Waits until the folder has every commit up to `logIndex`, except for entries that this node cannot write.
    ///
    /// @param entries the entries to wait for; an empty set means all entries
    /// @return completes with the paths and error reasons of some of the entries that cannot be written
    public CompletableFuture<List<Problem>> placed(long logIndex, Set<EntryId> entries) {
        return ask(placed -> {
            if (entries.isEmpty()) {
                databases.releaseForks(Subtree.WHOLE);
            }
            barriers.addPlaced(logIndex, entries, placed);
        });
    }

    /// Returns whether the folder already has every commit up to `logIndex`, except for entries that this node
    /// cannot write. This is the condition that [#placed] waits for.
    public CompletableFuture<Boolean> hasPlaced(long logIndex) {
        return ask(answer -> answer.complete(barriers.passableIndex() >= logIndex));
    }

    /// Requests a sync point, which is a checkpoint that allows the Raft log to be truncated.
    ///
    /// @return completes once the file contents of all commits up to `logIndex` are durable on this node outside
    ///     the Raft log
    public CompletableFuture<Void> syncPoint(long logIndex) {
        return upkeep.syncPoints().request(logIndex);
    }

    // --- queries ---

    /// Returns the storage for large temporary collections.
    public Workspace workspace() {
        return stores.index().workspace();
    }

    /// Returns the log index up to which the control loop has received every commit.
    public long handledIndex() {
        return trees.backlog().handledIndex();
    }

    /// Returns the log index up to which every commit is in the folder, or 0 while that is not known.
    public CompletableFuture<Long> placedIndex() {
        return ask(answer -> answer.complete(trees.backlog().placedIndex()));
    }

    public CompletableFuture<ReplicaStatus> status() {
        return ask(answer -> answer.complete(readStatus()));
    }

    private ReplicaStatus readStatus() {
        ObservedFolder disk = trees.disk();
        Backlog backlog = trees.backlog();
        OpenProposals proposals = proposing.proposals();
        // Refresh the reason why deletions are halted: the folder may have been unmounted or mounted since the scan.
        boolean _ = disk.guard().checkForDeletion();
        disk.root().disks().keepOnly(path -> disk.observation().recordedAt(path) != null);
        return new ReplicaStatus(
                backlog.handledIndex(),
                backlog.placedIndex(),
                scanning.hints().size()
                        + proposals.pending()
                        + scans.size()
                        + backlog.outgoing().toPropose(),
                scans.some(PENDING_SHOWN),
                paths.held(PENDING_SHOWN),
                scans.isFindingMore(),
                backlog.toPlace(),
                placing.steps().done(),
                unplaceable(),
                proposals.copies().lackingFreeSpace(PROBLEMS_SHOWN),
                scans.unreadable().some(PROBLEMS_SHOWN),
                scans.changing().all(),
                scans.unsupported().some(PROBLEMS_SHOWN),
                disk.owners().unset().text(),
                scans.droppedBits(),
                disk.guard().haltReason(),
                disk.guard().haltCode(),
                disk.guard().missing(),
                disk.guard().isHaltedForAge(),
                upkeep.rescans().isFirstDone(),
                disk.index().entries(),
                databases.report(scans.openFiles(), unplaceable()));
    }

    /// Returns the entries that cannot be written to the folder. If there are none but the last sync to disk has
    /// failed, returns that failure with the path of the folder's root.
    private List<Problem> unplaceable() {
        List<Problem> entries = placing.problems().unplaceable(PROBLEMS_SHOWN);
        return entries.isEmpty()
                ? upkeep
                        .syncPoints()
                        .failure()
                        .map(why ->
                                new Problem(RelativePath.ROOT, ErrorCode.of(why), "not durable: " + why.getMessage()))
                        .stream()
                        .toList()
                : entries;
    }

    /// Returns the subset of `entries` whose revision at `logIndex` is not in the folder yet.
    public CompletableFuture<Set<EntryId>> lacking(Set<EntryId> entries, long logIndex) {
        return ask(answer -> answer.complete(trees.backlog().lacking(entries, logIndex)));
    }

    /// Waits until the catalog has caught up after startup, and has been compared with the folder index.
    public CompletableFuture<Boolean> compared() {
        return ask(answer -> trees.backlog().whenComplete(() -> answer.complete(true)));
    }

    /// Returns how far the latest change of a path has progressed on this node, and what is delaying it.
    ///
    /// @param path any path except the root
    public CompletableFuture<PathState> state(RelativePath path) {
        return ask(answer -> answer.complete(paths.of(path)));
    }

    /// Returns whether a change of the path is on its way, or was committed after `logIndex`.
    public CompletableFuture<Boolean> isChanging(RelativePath path, long logIndex) {
        return ask(answer -> answer.complete(!path.isRoot() && paths.isChanging(path, logIndex)));
    }

    /// Returns how long the recent edits of a file spent in each stage of replication on this node.
    public CompletableFuture<List<StageTimes.Passed>> trace(RelativePath path) {
        return ask(answer -> answer.complete(times.of(path)));
    }

    public StageTimes times() {
        return times;
    }

    public boolean isIgnored(RelativePath path, boolean isDirectory) {
        return trees.disk().rules().isIgnored(path, isDirectory);
    }

    /// See [SqliteDatabases#obstacleToRestoring].
    public Optional<String> obstacleToRestoring(RelativePath path, Function<RelativePath, List<Content>> then) {
        return databases.obstacleToRestoring(path, then);
    }

    /// Returns whether the last sync to disk failed. In that case a power loss could destroy recent revisions, so
    /// older revisions may be needed again.
    public boolean isSyncingFailing() {
        return upkeep.syncPoints().failure().isPresent();
    }
}
