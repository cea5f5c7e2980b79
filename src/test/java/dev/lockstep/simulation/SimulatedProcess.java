package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.history.edit.EqualCopies;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.LogProgress;
import dev.lockstep.history.query.ReadPoint;
import dev.lockstep.interfaces.node.CatalogDriver;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.core.ClusterLink;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/// Runs the production code of a node on a simulated machine, from the start of the process until it is killed.
final class SimulatedProcess implements DiskProcess {
    static final Duration RESCAN_EVERY = Duration.ofSeconds(15);
    private static final Duration CATCH_UP_RETRY = Duration.ofMillis(20);
    private static final Duration READING_TAKES_MAX = Duration.ofMillis(20);
    private static final Duration ADMINISTRATOR_LOOKS = Duration.ofSeconds(3);
    private static final Duration RESTART_TAKES = Duration.ofMillis(100);
    private static final Duration COMPARING_STARTS_AFTER = Duration.ofMillis(1);

    private final SimulatedMachine machine;
    private final Simulation simulation;
    private final long startedNanos;
    private final Set<SimulatedFileHandle> handles = new LinkedHashSet<>();
    private boolean isAlive = true;
    private long operations;
    private long diesAtOperation = Long.MAX_VALUE;
    private boolean diesOfPowerLoss;
    private boolean diesWhileAppending;
    private boolean isReading;
    private @Nullable SimulatedLoop loop;
    private @Nullable Catalog catalog;
    private @Nullable Changes changes;
    private @Nullable FolderReplica replica;
    private @Nullable EqualCopies copies;
    private @Nullable ContentStore contents;
    private @Nullable SimulatedWatch watch;
    private @Nullable UndoneFiles undone;
    private @Nullable Peering peering;
    private @Nullable SimulatedUpkeep upkeep;

    private record Peering(Consensus consensus, SimulatedTransfer transfer) {}

    SimulatedProcess(SimulatedMachine machine, Simulation simulation) {
        this.machine = machine;
        this.simulation = simulation;
        this.startedNanos = simulation.time().nowNanos();
    }

    /// Starts all components in the same order as a real node.
    void start() {
        run(() -> {
            try {
                begin();
            } catch (IOException refused) {
                throw new IllegalStateException(refused);
            }
        });
    }

    private void begin() throws IOException {
        SimulatedDisk disk = machine.disk();
        SimulatedFolderRoot folder = new SimulatedFolderRoot(this, disk, machine.folder(), Path.of("/folder"));
        SimulatedFolderRoot state = new SimulatedFolderRoot(this, disk, machine.state(), Path.of("/state"));
        Catalog opened = new Catalog(
                machine.catalogStore(), simulation.rewinds().isPresent() ? RewindOracle.LIMITS : HistoryLimits.DEFAULT);
        catalog = opened;
        FolderIndex index = new FolderIndex(new DyingIndexStore(this, machine.indexStore()));
        ContentStore store = new ContentStore(
                state, ContentStore.STAGED, ContentStore.HISTORY, outerHistory(state), folder, index, machine);
        contents = store;
        PreviousRun before = machine.beginRun();
        store.files().removeParts();
        if (before.powerLoss().isPresent()) {
            store.files().removeTorn(machine.lastRun().durableNanos());
        }
        CatalogDriver driver = new CatalogDriver(opened, before.syncedIndex(), this::applied, this::ended);
        Consensus consensus = simulation.log().start(machine.member(), driver);
        peering = new Peering(consensus, new SimulatedTransfer(this, simulation, store));
        undone = new UndoneFiles(folder, state, store, InstantSource.fixed(Instant.EPOCH));
        Durability durability = new Durability(
                List.of(folder, state), () -> simulation.time().nowNanos(), () -> {}, _ -> endAfterLostWrites());
        Location staged = new Location(state, ContentStore.STAGED, false);
        FolderStores stores = new FolderStores(opened, index, folder, staged, store, undone, durability);
        FolderReplica started = replica(stores, consensus);
        replica = started;
        changes = new Changes(opened, new ReadPoint(consensus, opened), new LogProgress(0), started);
        watch = new SimulatedWatch(
                machine.folder(),
                disk.there(machine.state(), ContentStore.STAGED),
                simulation.time(),
                machine.hintRandom(),
                hint -> {
                    if (isAlive) {
                        simulation.tell(machine, "hint", hint);
                        started.hint(hint);
                    }
                });
        watch.exclude((path, name) -> isAlive && started.isIgnored(path, true) && index.at(name) == null);
        disk.watchBy(watch);
        started.prefer(machine.isReader() ? Precedence.THEIRS : Precedence.LOG);
        if (machine.isJoiner()) {
            started.markAsJoiner();
        }
        started.start(before, machine::syncPoint);
        driver.feeds(started);
        EqualCopies comparing = new EqualCopies(
                opened,
                () -> consensus.status().role() == RaftRole.LEADER && !machine.isWitness() && !machine.isReader(),
                change -> started.propose(List.of(), change, Optional.empty(), ""),
                task -> later(COMPARING_STARTS_AFTER, task),
                machine);
        copies = comparing;
        comparing.passed();
        catchUp(consensus, started);
        if (simulation.hasRestores()) {
            restoreIfHalted();
        }
        simulation.upgrade().started(this);
        upkeep = new SimulatedUpkeep(this, simulation, consensus, stores);
        if (simulation.operators().isPresent()) {
            upkeep.start();
        }
    }

    private Optional<Location> outerHistory(SimulatedFolderRoot state) throws IOException {
        if (simulation.operators().filter(Operators::mountsFolders).isEmpty()) {
            return Optional.empty();
        }
        if (state.stat(SimulatedMachine.OUTER_HISTORY) == null) {
            state.mkdir(SimulatedMachine.OUTER_HISTORY, 0700);
            state.fsyncDirectory(RelativePath.ROOT);
        }
        return Optional.of(new Location(state, SimulatedMachine.OUTER_HISTORY, false));
    }

    private FolderReplica replica(FolderStores stores, Consensus consensus) {
        long clockAtNanos = simulation.time().nowNanos();
        ClusterLink link = new ClusterLink(
                "simulated",
                machine.member().node(),
                machine.nextIncarnation(),
                transfer(),
                new Proposer.Cluster(consensus::propose, () -> simulation.hasTwoSites() ? 64 << 10 : 0),
                proposal -> {
                    if (proposal.opensSession()) {
                        machine.sessions().add(proposal.operation().incarnation());
                    }
                    return simulation.upgrade().encode(new Command.Propose(proposal), stores.catalog());
                });
        return new FolderReplica(
                machine.isWitness() ? stores.ofWitness() : stores,
                link,
                new FolderReplica.Scheduling(
                        (work, _) -> loop = new SimulatedLoop(this, simulation.time(), simulation::lag, work),
                        task -> later(simulation.upTo(READING_TAKES_MAX), () -> read(task)),
                        () -> simulation.time().nowNanos() - clockAtNanos + 1,
                        machine,
                        this::ended),
                new FolderReplica.Watching(
                        () -> watch().drain(),
                        directory -> {},
                        directory -> watch().watchEmpty(directory),
                        directory -> watch().refresh(directory)),
                simulation.thresholds(simulation.hasRescans() ? RESCAN_EVERY : Duration.ofDays(1)),
                simulation.owners().accounts(machine.number()));
    }

    private void applied(long logIndex) {
        simulation.upgrade().applied(machine, catalog());
        simulation.applied(machine, catalog(), logIndex);
        if (copies != null) {
            copies.passed();
        }
    }

    /// Imitates an administrator who checks the status periodically. If the node has halted because the files on
    /// disk are older than the folder index, the administrator restores the missing files.
    private void restoreIfHalted() {
        later(ADMINISTRATOR_LOOKS, () -> {
            var _ = replica().status().thenAccept(status -> {
                if (status.isOlder()) {
                    simulation.tell(machine, "is halted, and is restored", "");
                    replica().repairs().restoreMissing();
                }
            });
            restoreIfHalted();
        });
    }

    /// Waits until the node has caught up with the leader's log, as a real node does at every start.
    private void catchUp(Consensus consensus, FolderReplica started) {
        var _ = consensus
                .readIndex()
                .whenComplete((logIndex, failure) -> run(() -> {
                    if (failure == null) {
                        awaitHandled(logIndex, consensus, started);
                    } else {
                        later(CATCH_UP_RETRY, () -> catchUp(consensus, started));
                    }
                }));
    }

    private void awaitHandled(long logIndex, Consensus consensus, FolderReplica started) {
        var _ = started.status().thenAccept(status -> {
            if (consensus.status().appliedIndex() >= logIndex && status.handledIndex() >= logIndex) {
                started.caughtUp();
                upkeep().caughtUp(logIndex);
            } else {
                later(CATCH_UP_RETRY, () -> awaitHandled(logIndex, consensus, started));
            }
        });
    }

    /// Runs a background task, which is allowed to block.
    void read(Runnable task) {
        boolean wasReading = isReading;
        isReading = true;
        try {
            task.run();
        } finally {
            isReading = wasReading;
            // Clean up here if the process was killed during the task. A background task would normally report
            // its failure to the control loop, but that loop has stopped.
            if (!isAlive && machine.process() == this) {
                bury();
            }
        }
    }

    /// Runs `work` if the node has finished comparing the catalog with the folder index. Before then, `work`
    /// would block the simulator's only thread.
    ///
    /// @return the result of `work`, or empty if the comparison has not finished yet
    <T> Optional<T> blocking(Callable<T> work) {
        return asking(() -> replica().compared().isDone()) ? Optional.of(asking(work)) : Optional.empty();
    }

    /// Runs work that blocks while it waits for results from the control loop.
    <T> T asking(Callable<T> work) {
        List<T> result = new ArrayList<>();
        read(() -> {
            try {
                result.add(Objects.requireNonNull(loop).between(work));
            } catch (Exception impossible) {
                throw new IllegalStateException(impossible);
            }
        });
        return result.getFirst();
    }

    /// Returns whether the process is running a background task, which is allowed to block.
    boolean isReading() {
        return isReading;
    }

    private void ended(Throwable defect) {
        if (!(defect instanceof ProcessKilled)) {
            simulation.defect(machine, defect);
        }
    }

    // --- life cycle ---

    boolean isAlive() {
        return isAlive;
    }

    long startedNanos() {
        return startedNanos;
    }

    SimulatedMachine machine() {
        return machine;
    }

    Ledger ledger() {
        return simulation.ledger();
    }

    FolderReplica replica() {
        return Objects.requireNonNull(replica);
    }

    boolean ignores(RelativePath path, Kind kind) {
        return replica != null && replica.isIgnored(path, kind == Kind.DIRECTORY);
    }

    Catalog catalog() {
        return Objects.requireNonNull(catalog);
    }

    /// Answers a client of the change feed between two iterations of the control loop.
    Changes.Answer answer(Changes.Question question) {
        try {
            return Objects.requireNonNull(loop)
                    .between(() -> Objects.requireNonNull(changes).after(question));
        } catch (Exception impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    ContentStore contents() {
        return Objects.requireNonNull(contents);
    }

    /// Fetches the missing base files of reverted (`undone`) versions. A node may store such a version as a base
    /// file plus the bytes that were appended to it. A real node fetches the base files in the background.
    void fetchBases() throws IOException {
        for (Content.File base : Objects.requireNonNull(undone).use().review(_ -> true)) {
            boolean _ = transfer()
                    .search()
                    .copyToHistory(
                            base,
                            transfer().search().holders(List.of(base.digest())).of(base.digest()));
        }
    }

    Consensus consensus() {
        return Objects.requireNonNull(peering).consensus();
    }

    MemberList members() {
        return consensus().members();
    }

    SimulatedTransfer transfer() {
        return Objects.requireNonNull(peering).transfer();
    }

    SimulatedUpkeep upkeep() {
        return Objects.requireNonNull(upkeep);
    }

    SimulatedWatch watch() {
        return Objects.requireNonNull(watch);
    }

    /// Runs work on behalf of this process. Does nothing if the process is dead.
    void run(Runnable work) {
        if (!isAlive) {
            return;
        }
        try {
            work.run();
        } catch (ProcessKilled killed) {
            killed.process().bury();
        } catch (RuntimeException | Error defect) {
            simulation.defect(machine, defect);
        }
    }

    void later(Duration delay, Runnable work) {
        simulation.time().after(delay, () -> run(work));
    }

    /// Kills the process immediately, as SIGKILL does.
    void kill() {
        isAlive = false;
        bury();
    }

    /// Ends the process after the disk has reported lost writes, and schedules a restart. The unsynced data is
    /// treated as in a power loss, so the next process sees only what reached the disk.
    private void endAfterLostWrites() {
        simulation.time().after(RESTART_TAKES, machine::start);
        losePowerAfter(0);
        throw new ProcessKilled(this);
    }

    /// Lets the process perform `moreOperations` further disk operations, and kills it just before the next one.
    void killAfter(int moreOperations) {
        diesAtOperation = operations + moreOperations;
    }

    /// Kills the process when it has written half of the bytes of its next append.
    void killWhileAppending() {
        diesWhileAppending = true;
    }

    /// Lets the process perform `moreOperations` further disk operations, and cuts the power just before the next
    /// one. With 0, the power is cut immediately.
    void losePowerAfter(int moreOperations) {
        diesOfPowerLoss = true;
        if (moreOperations == 0) {
            kill();
        } else {
            killAfter(moreOperations);
        }
    }

    /// Cancels a scheduled kill or power loss.
    void spare() {
        diesOfPowerLoss = false;
        diesWhileAppending = false;
        diesAtOperation = Long.MAX_VALUE;
    }

    /// Returns whether a kill or a power loss is scheduled for this process.
    boolean isDoomed() {
        return diesAtOperation != Long.MAX_VALUE;
    }

    private void bury() {
        if (machine.process() == this) {
            machine.processEnded();
        }
        machine.disk().watchBy(null);
        simulation.log().stop(machine.member());
        List.copyOf(handles).forEach(SimulatedFileHandle::close);
        if (diesOfPowerLoss) {
            diesOfPowerLoss = false;
            machine.losePower();
        }
    }

    // --- hooks for disk operations ---

    @Override
    public void looks(String operation, RelativePath path) {
        operation(operation, path);
    }

    @Override
    public void changes(String operation, RelativePath path) {
        operation(operation, path);
    }

    @Override
    public Optional<SimulatedProcess> node() {
        return Optional.of(this);
    }

    /// Called between the two halves of an append.
    void appendedHalf() {
        if (diesWhileAppending) {
            killAfter(0);
        }
    }

    /// Called after the process has renamed or removed the entry at a path.
    void left(SimulatedFolderRoot root, RelativePath path, SimulatedDisk.Inode moved) {
        if (root.top() == machine.folder()) {
            simulation.left(machine, path, moved);
        }
    }

    private void operation(String operation, RelativePath path) {
        if (!isAlive) {
            throw new ProcessKilled(this);
        }
        machine.user().actBetweenOperations();
        simulation.databases().ifPresent(all -> all.betweenOperations(machine, isReading));
        ledger().goesOn(machine);
        operations++;
        if (operations > diesAtOperation) {
            isAlive = false;
            simulation.died(machine, operation);
            throw new ProcessKilled(this);
        }
        simulation.operation(machine, operation, path);
    }

    void opened(SimulatedFileHandle handle) {
        handles.add(handle);
    }

    void closed(SimulatedFileHandle handle) {
        handles.remove(handle);
    }
}
