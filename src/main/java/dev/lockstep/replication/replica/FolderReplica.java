package dev.lockstep.replication.replica;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.materialize.DoubtfulFiles;
import dev.lockstep.replication.materialize.Materializer;
import dev.lockstep.replication.materialize.TakenOut;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
import dev.lockstep.replication.replica.core.AgreedPaths;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.ControlLoop;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.inbound.BacklogWindow;
import dev.lockstep.replication.replica.inbound.CommitIntake;
import dev.lockstep.replication.replica.inbound.NeededContents;
import dev.lockstep.replication.replica.inbound.PlacementProblems;
import dev.lockstep.replication.replica.inbound.PlacingOrder;
import dev.lockstep.replication.replica.inbound.StepOutcomes;
import dev.lockstep.replication.replica.inbound.Steps;
import dev.lockstep.replication.replica.outbound.ContentCopies;
import dev.lockstep.replication.replica.outbound.LocalChangePolicy;
import dev.lockstep.replication.replica.outbound.LocalChanges;
import dev.lockstep.replication.replica.outbound.OlderDisks;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.OwnerSwitch;
import dev.lockstep.replication.replica.outbound.ProposalChecks;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.outbound.ProposedContents;
import dev.lockstep.replication.replica.outbound.Requested;
import dev.lockstep.replication.replica.outbound.UndoneLines;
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
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.scan.observed.Subtree;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// One folder on this node: wires the owners of its state, and gives each its turn. Has no state of its own.
/// Thread-safe: every method hands its work over to the control loop.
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

    /// Threads and time, which a simulation replaces.
    ///
    /// @param workers   runs slow reading and syncing; the caller shuts it down after the replica
    /// @param clock     monotonic, nanoseconds
    /// @param wallClock for the time that a proposal shows to people
    /// @param failed    receives a defect: the node must end
    public record Scheduling(
            ControlLoop.Factory loops,
            Executor workers,
            LongSupplier clock,
            InstantSource wallClock,
            Consumer<Throwable> failed) {}

    /// The calls to the watch, whose events arrive by [#hint].
    ///
    /// @param drain      completes once [#hint] has received every event up to the call
    /// @param listed     receives each directory that a scan lists, on any thread
    /// @param watchEmpty watches a directory that this node has made, and says whether it is still empty
    public record Watching(
            Supplier<CompletableFuture<Void>> drain,
            Consumer<RelativePath> listed,
            Predicate<RelativePath> watchEmpty) {}

    /// @param wholeTreeFilesMin a deleted directory with so many files leaves the folder by one rename
    /// @param rescanEvery       interval of full scans, which find changes that had no event
    /// @param windowMax         so many entries to place are kept on the heap; more wait in the folder index
    /// @param changesMax        the scan pauses while so many local changes wait to be proposed
    public record Thresholds(int wholeTreeFilesMin, Duration rescanEvery, int windowMax, int changesMax) {
        public static final Thresholds USUAL = new Thresholds(64, Duration.ofSeconds(60), 8192, 8192);
    }

    /// From the disk to the backlog.
    private record Detection(
            Hints hints,
            SmallContents small,
            StampProof proof,
            FolderScanner scanner,
            CloseOrder closed,
            Scans scans) {}

    /// Keeps index and disk true over restarts, power losses and lost events.
    private record Upkeep(
            DoubtfulFiles doubtful, Recovery recovery, Rescans rescans, FolderAge age, SyncPoints syncPoints) {}

    /// From the backlog to the log, and back.
    private record Proposing(
            LocalChangePolicy localChanges,
            OpenProposals proposals,
            OlderDisks older,
            ProposalGate gate,
            CommitIntake intake) {}

    /// The parts that write committed changes to the folder.
    private record Placing(Steps steps, PlacementProblems problems) {}

    public FolderReplica(
            FolderStores stores, ClusterLink cluster, Scheduling scheduling, Watching watching, Thresholds thresholds) {
        LongSupplier clock = scheduling.clock();
        this.scheduling = scheduling;
        this.watching = watching;
        this.stores = stores;
        this.cluster = cluster;
        this.times = new StageTimes(clock);
        this.loop = times.longestTask().measured(scheduling.loops(), this::takeTurn, scheduling.failed());
        this.background = new Background(scheduling.workers(), loop);

        DirtySet dirty = new DirtySet();
        Owners owners = new Owners(clock, stores.catalog()::hasOwnerNumbers);
        HeapBounds bounds = new HeapBounds(stores.index().workspace(), thresholds.windowMax(), thresholds.changesMax());
        ObservedFolder disk = ObservedFolder.of(stores.root(), stores.index(), owners, dirty, bounds);
        Detection detection = detection(disk);
        this.scans = detection.scans();
        Backlog backlog = new Backlog(stores.catalog(), stores.index(), disk.observation(), dirty, clock);
        this.trees = new FolderTrees(stores.catalog(), new AgreedPaths(stores, disk.rules()), disk, backlog);

        StepRetries retries = new StepRetries(clock);
        this.upkeep = upkeep(detection.proof(), dirty, thresholds.rescanEvery());
        this.proposing = proposing(detection, retries);
        this.placing = placing(detection.scanner(), retries, thresholds.wholeTreeFilesMin());

        Steps steps = placing.steps();
        PlacementProblems problems = placing.problems();
        this.window = new BacklogWindow(trees, steps, problems, upkeep.rescans()::isFirstScanDone);
        OpenProposals proposals = proposing.proposals();
        ProposalGate gate = proposing.gate();
        SubtreeFiles subtrees = new SubtreeFiles(
                stores.catalog(), stores.index(), disk.observation(), trees.locations(), disk.undecided(), backlog);
        this.scanning = new Scanning(detection.hints(), trees, scans, proposals, gate, first, upkeep.recovery());
        this.barriers = new LocalBarriers(scans, subtrees, proposals, disk.guard(), steps, problems);
        this.repairs = new Repairs(trees, scans, upkeep.rescans(), proposing.older(), background);
        this.paths = new PathStates(trees, scans, gate, steps.order(), problems);
        this.turn = turnOrder();
    }

    /// Returns the parts of the control loop in the order in which each turn runs them. The order follows a change
    /// from the disk to the log, so that a saved file can be scanned, planned and proposed in a single turn.
    private List<TurnTaker> turnOrder() {
        LongSupplier clock = scheduling.clock();
        OpenProposals proposals = proposing.proposals();
        ProposalGate gate = proposing.gate();
        return List.of(
                // New files must have the right kind of owner before any plan proposes them.
                new OwnerSwitch(trees.disk().owners(), trees.index(), trees.observation()),
                // The scan updates the observation, which all later parts read.
                scanning,
                // Recovery and the periodic rescans depend on whether the scan has just finished.
                upkeep.recovery(),
                upkeep.rescans(),
                // These two can request a plan, so they run before the planning.
                proposing.older(),
                gate,
                // The plan writes committed changes to the folder, and queues local changes for proposing.
                new Planning(trees, proposing.intake(), upkeep.recovery(), proposals, gate, placing.steps(), clock),
                // The plan has removed entries from the backlog, so the window can load more.
                window,
                // The changes that the plan has queued are sent in the same turn.
                proposals,
                // Barriers and sync points check the progress, so they run after the parts that make progress.
                barriers,
                upkeep.syncPoints(),
                // The retry timer must include the steps that have failed in this turn.
                placing.steps(),
                // The remaining two only do background work for reverted changes, and nothing above waits for them.
                proposing.localChanges(),
                new UndoneLines(stores, cluster, proposals, background, clock));
    }

    private Detection detection(ObservedFolder disk) {
        LongSupplier clock = scheduling.clock();
        Hints hints = new Hints();
        SmallContents small = new SmallContents(disk.root());
        StampProof proof = new StampProof(clockTickNanos(stores.staged()), scheduling.wallClock());
        FolderScanner scanner = new FolderScanner(disk, small, proof, this::compare);
        CloseOrder closed = new CloseOrder(disk, clock, new EventDrains(hints, watching.drain(), loop));
        LargeReads largeReads = new LargeReads(scanner, background, clock, this::chunking);
        Scans.Events events = new Scans.Events(
                hints,
                this::afterEvents,
                watching.listed(),
                (path, sinceNanos) -> times.read.ended(() -> path, sinceNanos));
        return new Detection(
                hints,
                small,
                proof,
                scanner,
                closed,
                new Scans(disk, closed, scanner, largeReads, events, background, clock));
    }

    private Upkeep upkeep(StampProof proof, DirtySet dirty, Duration rescanEvery) {
        LongSupplier clock = scheduling.clock();
        TakenOut takenOut = new TakenOut(stores.root(), stores.staged(), stores.contents(), scheduling.workers());
        DoubtfulFiles doubtful =
                new DoubtfulFiles(takenOut, stores.index(), trees.locations(), background, clock, this::compare);
        Leftovers leftovers = new Leftovers(stores, trees.disk(), scans, takenOut, doubtful);
        FolderAge age = new FolderAge(stores, cluster.name(), cluster.node());
        WaitingChanges waiting = new WaitingChanges(stores.index(), trees.observation());
        Recovery recovery = new Recovery(
                leftovers,
                loss -> new AfterPowerLoss(loss, trees, stores, cluster, waiting),
                proof,
                scans,
                background,
                dirty);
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
        LocalChanges changes = new LocalChanges(trees, scans, cluster.peers(), detection.closed(), proposals);
        ProposalChecks checks = new ProposalChecks(trees, scans, proposals, retries, first);
        return new Proposing(
                localChanges,
                proposals,
                older,
                new ProposalGate(trees, times, changes, checks, proposals, first, older),
                new CommitIntake(cluster.node(), trees, stores.contents(), proposals, retries, loop, clock));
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

    private Placing placing(FolderScanner scanner, StepRetries retries, int wholeTreeFilesMin) {
        ObservedFolder disk = trees.disk();
        Staging staging =
                new Staging(stores.staged(), stores.contents(), stores.index(), cluster.incarnation(), disk.owners());
        Materializer materializer = new Materializer(
                stores.index(),
                disk.observation(),
                disk.owners(),
                trees.locations(),
                staging,
                upkeep.doubtful(),
                directory -> disk.rules().isAny() && scanner.holdsOnlyIgnored(directory));
        PlacingOrder order = new PlacingOrder(trees, cluster.peers(), retries, scheduling.clock());
        Steps.Shortcuts shortcuts = new Steps.Shortcuts(watching.watchEmpty(), wholeTreeFilesMin);
        NeededContents needed =
                new NeededContents(trees, stores.contents(), cluster.peers(), retries, order, background);
        StepOutcomes outcomes = new StepOutcomes(trees, scans, stores.contents(), times, retries, needed);
        return new Placing(
                new Steps(trees, materializer, order, retries, needed, outcomes, shortcuts),
                new PlacementProblems(trees, retries, order, scans.changing()));
    }

    private static long clockTickNanos(Location directory) {
        try {
            return directory.root().clockTickNanos(directory.path());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private EditedBytes chunking(long sizeBytes) {
        return stores.contents()
                .knownChunks()
                .begin(sizeBytes)
                .map(chunks -> new EditedBytes(chunks::take, chunks::end))
                .orElse(EditedBytes.UNUSED);
    }

    private void compare(RelativePath path) {
        scans.now(path);
    }

    private void afterEvents(Runnable task) {
        var _ = watching.drain().get().whenComplete((_, _) -> loop.execute(task));
    }

    // --- the turn ---

    /// @return nanoseconds until the next turn, if no task comes before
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

    private void begin(long nowNanos) {
        proposing.proposals().resume(stores.index().proposals(cluster.node()));
        upkeep.recovery().begin(nowNanos);
        trees.disk().rules().read();
        upkeep.age().check();
        upkeep.rescans().begin(nowNanos);
    }

    /// Runs a question on the control loop, unless the caller has cancelled it by then.
    private <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> question) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        loop.execute(() -> {
            if (!answer.isDone()) {
                question.accept(answer);
            }
        });
        return answer;
    }

    // --- start and end ---

    /// Starts the loop. Nothing is placed or proposed before [#caughtUp]; if the last run ended in order, this
    /// wait is limited.
    ///
    /// @param onSyncPoint receives each new sync point, on a worker
    public void start(PreviousRun before, Consumer<SyncPoint> onSyncPoint) {
        upkeep.syncPoints().continueFrom(before.syncedIndex(), onSyncPoint);
        upkeep.recovery().after(before);
        if (!before.wasKilled()
                && before.powerLoss().isEmpty()
                && proposing.localChanges().isOfTheLog()) {
            first.limitWait(before, scheduling.clock().getAsLong());
        }
        loop.start();
    }

    /// Call this before [#start] for anything but [Precedence#LOG]: then nothing is compared before [#caughtUp].
    public void prefer(Precedence precedence) {
        proposing.localChanges().prefer(precedence);
    }

    /// The catalog has every commit from before this start: the state of the folder when the last run ended.
    public void caughtUp() {
        loop.execute(() -> {
            first.endWait(scheduling.clock().getAsLong());
            trees.backlog().planIf(true);
        });
    }

    /// Whether all damage by a power loss was found.
    public boolean isRecovered() {
        return upkeep.recovery().isDone();
    }

    /// Whether the files that a power loss has damaged are whole again.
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

    /// Takes one applied commit, in log order. Blocks while commits are far ahead of the folder.
    public void applied(Applied applied) throws InterruptedException {
        proposing.intake().applied(applied);
    }

    /// The log advanced without a command.
    public void advanced(long logIndex) {
        loop.execute(() -> trees.backlog().handled(logIndex));
    }

    /// The catalog was replaced by a snapshot.
    public void installed(long logIndex) {
        loop.execute(() -> {
            trees.backlog().handled(logIndex);
            upkeep.rescans().compareWithCatalog();
        });
    }

    /// Proposes a change that was not made in the folder. The result is placed like a change of another node.
    ///
    /// @param paths   that the change is about
    /// @param change  based on revisions of the catalog
    /// @param content the bytes, if they travel in the proposal; otherwise they need a [#lease]
    /// @param person  who asked for it, for the journal; empty if unknown
    /// @return completes with the outcome; or with nothing, and without a proposal, while a local change at one
    ///     of the paths is undecided, or if the lease has ended
    public CompletableFuture<Optional<Outcome>> propose(
            List<RelativePath> paths, Change change, Optional<Bytes> content, String person) {
        return ask(decided -> proposing.proposals().request(paths, change, new Requested(content, person, decided)));
    }

    /// Has a majority keep a large content for [#propose], for two minutes or until this node's session is lost.
    ///
    /// @param copy makes the content durable on a majority; must not block
    public CompletableFuture<Void> lease(Digest content, Supplier<CompletableFuture<Void>> copy) {
        return ask(done -> proposing.proposals().copies().lease(content, copy, done));
    }

    public Repairs repairs() {
        return repairs;
    }

    // --- waiting ---

    /// Waits for every change that had an event before the call, or was made while the node did not run.
    ///
    /// @param rescan also scan the whole folder, for changes without an event
    /// @return completes once these changes are committed
    public CompletableFuture<Void> barrier(boolean rescan) {
        return barrier(RelativePath.ROOT, rescan);
    }

    /// Like [#barrier(boolean)], for the changes at a path, below it and in the directories above it.
    public CompletableFuture<Void> barrier(RelativePath top, boolean rescan) {
        return ask(passed -> first.afterBegin(() -> addBarrier(new Subtree(top), rescan, passed)));
    }

    private void addBarrier(Subtree subtree, boolean rescan, CompletableFuture<Void> passed) {
        scanning.hurry(subtree, rescan);
        if (upkeep.recovery().isDone()) {
            var _ = upkeep.doubtful().returnWritten().thenRun(() -> barriers.add(subtree, passed));
        } else {
            // The recovery gives some edits new names.
            upkeep.recovery().whenDone(() -> afterEvents(() -> addBarrier(subtree, rescan, passed)));
        }
    }

    /// The changes that a barrier for the path would wait for now, or skip.
    public CompletableFuture<AwaitedPaths> uncommitted(RelativePath top) {
        return ask(answer -> answer.complete(barriers.uncommitted(new Subtree(top))));
    }

    /// The changes that it would skip: unreadable directories, files that keep changing, and halted deletions.
    public CompletableFuture<AwaitedPaths> skipped(RelativePath top) {
        return ask(answer -> answer.complete(barriers.skipped(new Subtree(top))));
    }

    /// @return completes once the commits up to `logIndex` at the path, below it and in the directories above it are
    ///     in the folder; also waits for entries that this node cannot place at present
    public CompletableFuture<Void> arrived(RelativePath top, long logIndex) {
        return ask(arrived -> barriers.addArrival(new Subtree(top), logIndex, arrived));
    }

    /// The entries that [#arrived] would wait for now.
    public CompletableFuture<AwaitedPaths> unplaced(RelativePath top, long logIndex) {
        return ask(answer -> answer.complete(barriers.unplaced(new Subtree(top), logIndex)));
    }

    /// @param entries whose commits are waited for; empty for all
    /// @return completes once every commit up to `logIndex` is in the folder, except for entries that this node
    ///     cannot place: with the problems of some of these
    public CompletableFuture<List<Problem>> placed(long logIndex, Set<EntryId> entries) {
        return ask(placed -> barriers.addPlaced(logIndex, entries, placed));
    }

    /// Whether [#placed] would complete now for all entries.
    public CompletableFuture<Boolean> hasPlaced(long logIndex) {
        return ask(answer -> answer.complete(barriers.passableIndex() >= logIndex));
    }

    /// @return completes once every content of commits up to `logIndex` is durable on this node without the log
    public CompletableFuture<Void> syncPoint(long logIndex) {
        return upkeep.syncPoints().request(logIndex);
    }

    // --- questions ---

    /// The control loop has every commit up to this log index.
    public long handledIndex() {
        return trees.backlog().handledIndex();
    }

    public CompletableFuture<ReplicaStatus> status() {
        return ask(answer -> answer.complete(readStatus()));
    }

    private ReplicaStatus readStatus() {
        ObservedFolder disk = trees.disk();
        Backlog backlog = trees.backlog();
        OpenProposals proposals = proposing.proposals();
        // Update the reason of a halt: the folder may have been unmounted, or mounted again, since the scan.
        boolean _ = disk.guard().checkForDeletion();
        disk.root().disks().keepOnly(path -> disk.observation().recordedAt(path) != null);
        return new ReplicaStatus(
                backlog.handledIndex(),
                backlog.placedIndex(),
                scanning.hints().size() + proposals.pending() + scans.size() + backlog.toPropose(),
                scans.some(PENDING_SHOWN),
                paths.held(PENDING_SHOWN),
                scans.isFindingMore(),
                backlog.toPlace(),
                placing.steps().done(),
                unplaceable(),
                proposals.copies().lackingRoom(PROBLEMS_SHOWN),
                scans.unreadable().some(PROBLEMS_SHOWN),
                scans.changing().all(),
                scans.unsupported().some(PROBLEMS_SHOWN),
                disk.owners().unset(),
                disk.guard().haltReason(),
                disk.guard().missing(),
                disk.guard().isHaltedForAge(),
                upkeep.rescans().isFirstDone(),
                disk.index().entries());
    }

    /// A sync that fails is listed for the whole folder, unless an entry shows that the disk refuses writes.
    private List<Problem> unplaceable() {
        List<Problem> entries = placing.problems().unplaceable(PROBLEMS_SHOWN);
        return entries.isEmpty()
                ? upkeep
                        .syncPoints()
                        .failure()
                        .map(why -> new Problem(RelativePath.ROOT, "not durable: " + why))
                        .stream()
                        .toList()
                : entries;
    }

    /// @return completes with those of the entries whose revision at `logIndex` is not in the folder yet
    public CompletableFuture<Set<EntryId>> lacking(Set<EntryId> entries, long logIndex) {
        return ask(answer -> answer.complete(trees.backlog().lacking(entries, logIndex)));
    }

    /// @return completes once the catalog has the commits from before this start, and was compared with the index
    public CompletableFuture<Boolean> compared() {
        return ask(answer -> trees.backlog().whenComplete(() -> answer.complete(true)));
    }

    /// @param path not the root
    public CompletableFuture<PathState> state(RelativePath path) {
        return ask(answer -> answer.complete(paths.of(path)));
    }

    /// The stages of the last edits of a file on this node.
    public CompletableFuture<List<StageTimes.Passed>> trace(RelativePath path) {
        return ask(answer -> answer.complete(times.of(path)));
    }

    public StageTimes times() {
        return times;
    }

    public boolean isIgnored(RelativePath path, boolean isDirectory) {
        return trees.disk().rules().isIgnored(path, isDirectory);
    }

    /// Whether the last sync failed: after a power loss, superseded revisions may be needed again.
    public boolean isSyncingFailing() {
        return upkeep.syncPoints().failure().isPresent();
    }
}
