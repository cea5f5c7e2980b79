package dev.lockstep.simulation;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.members.JoinTerms.Duty;
import dev.lockstep.disk.content.space.RefusedContents;
import dev.lockstep.replication.replica.FolderReplica;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Runs one script on a whole simulated cluster with one virtual clock. Not thread-safe.
final class Simulation {
    private static final int STEPS_MAX = Integer.getInteger("steps", 300_000);
    private static final Duration STILL_FOR =
            SimulatedProcess.RESCAN_EVERY.multipliedBy(2).plusSeconds(6);
    private static final Duration STILL_WITHIN = Duration.ofSeconds(500);
    private static final Duration AWARE_AFTER = SimulatedProcess.RESCAN_EVERY.plusSeconds(1);
    private static final Duration USER_PATIENCE = Duration.ofMillis(60);
    private static final int VIOLATIONS_MAX = 20;

    private final Setting setting;
    private final boolean isOrderCheckedAcrossKill;
    private final boolean hasStreams;
    private final boolean hasRuns;
    private final VirtualTime time = new VirtualTime();
    private final RandomGenerator lagRandom;
    private final RandomGenerator transferRandom;
    private final SimulatedLog log;
    private final List<SimulatedMachine> machines = new ArrayList<>();
    private final Ledger ledger = new Ledger(this);
    private final SimulatedOwners owners = new SimulatedOwners(this);
    private final SimulatedFeedClient follower;
    private final Map<Long, Digest> digests = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private final @Nullable Consumer<String> listener;
    private final Set<SimulatedMachine> deaf = new HashSet<>();
    private int unawareNodes;
    private final SimulatedUpgrade upgrade;
    private boolean isSplit;
    private boolean isFoul;
    private boolean isSound;
    private boolean hasRules;
    private boolean hasRestores;
    private @Nullable Map<RelativePath, String> finalTree;
    private @Nullable Operators operators;
    private @Nullable ErasureOracle erasures;
    private @Nullable RewindOracle rewinds;
    private @Nullable SimulatedLocks locks;
    private @Nullable DatabaseOracle databases;
    private @Nullable NoConflicts noConflicts;
    private @Nullable RoutineOracle routine;
    private final Set<RelativePath> namedPaths = new HashSet<>();
    private int stepsLeft = STEPS_MAX;
    private int deaths;
    private long hash = 17;

    /// The result of a run.
    ///
    /// @param hash a hash of all events of the run, in order
    /// @param steps the number of tasks that were run
    /// @param deaths the number of times that a node was killed just before a scheduled disk operation
    /// @param paths the paths in the folder of machine 1 at the end of the run
    record Ending(long hash, int steps, long commits, int deaths, List<String> violations, List<RelativePath> paths) {}

    private Simulation(Script script, Path snapshots, @Nullable Consumer<String> listener) {
        this.setting = script.setting();
        this.isOrderCheckedAcrossKill = script.routine().equals(Optional.of(Routine.COPY))
                && script.lines().stream().anyMatch(line -> line.happening() instanceof Script.Happening.Killed);
        this.listener = listener;
        this.upgrade = new SimulatedUpgrade(this, script);
        this.hasStreams = script.has(Script.Happening.UsesStreams.class);
        this.hasRuns = !script.has(Script.Happening.PlansEverything.class);
        this.lagRandom = new Random(setting.seed() * 31 + 11);
        this.transferRandom = new Random(setting.seed() * 31 + 12);
        List<Member> members = IntStream.rangeClosed(1, setting.machines())
                .mapToObj(Simulation::member)
                .toList();
        boolean isNeverCut = setting.snapshotEvery() == Long.MAX_VALUE;
        SimulatedLog.Limits limits =
                isNeverCut ? SimulatedLog.Limits.NEVER : new SimulatedLog.Limits(setting.snapshotEvery(), 2);
        this.log = new SimulatedLog(members, limits, time, new Random(setting.seed() * 31 + 13), snapshots);
        for (int number = 1; number <= members.size(); number++) {
            boolean isReader = setting.hasReader() && number == members.size();
            add(setting.hasWitness() && number == 3 ? Duty.WITNESS : isReader ? Duty.READER : Duty.SERVER);
        }
        if (setting.hasWitness()) {
            log.foundWithWitness(member(3));
        }
        this.follower = new SimulatedFeedClient(this, new Random(setting.seed() * 31 + 14));
    }

    private static Member member(int number) {
        return new Member(
                new NodeId("node" + number), new StoreId("%016x".formatted(number)), new Address("127.0.0.1", number));
    }

    /// Returns the thresholds for a node. Half of the runs lower the limits on pending changes in memory, because
    /// the small simulated trees would never reach the normal limits.
    ///
    /// A run of [Routine#COPY] that kills a node keeps the normal limits, because that run checks the order of
    /// files. A node does not preserve the order if it restarts with more pending changes than the limit (see
    /// `docs/open-files.md`).
    FolderReplica.Thresholds thresholds(Duration rescanEvery) {
        FolderReplica.Thresholds usual = FolderReplica.Thresholds.USUAL;
        boolean isSmall = setting.seed() % 2 == 1 && !isOrderCheckedAcrossKill;
        int small = 4 << (int) (setting.seed() / 2 % 3);
        return new FolderReplica.Thresholds(
                hasRuns,
                rescanEvery,
                isSmall ? small : usual.windowMax(),
                isSmall && setting.seed() % 4 == 1 ? small << 12 : usual.changesBytesMax());
    }

    boolean hasTwoSites() {
        return setting.hasTwoSites();
    }

    /// Returns the initial round-trip times between the node `self` and its peers.
    NetworkLinks linesOf(NodeId self) {
        NetworkLinks lines = new NetworkLinks(time::nowNanos);
        for (int number = 1; setting.hasTwoSites() && number < 10; number++) {
            boolean isNear = (number + self.value().charAt(self.value().length() - 1)) % 2 == 0;
            lines.to(member(number).node()).measured(Duration.ofMillis(isNear ? 1 : 30));
        }
        return lines;
    }

    /// Adds a machine without starting its node.
    SimulatedMachine add(Duty duty) {
        int number = machines.size() + 1;
        SimulatedMachine machine = new SimulatedMachine(member(number), number, duty, this, setting);
        machine.disk().witnessedBy(ledger.witness(machine));
        machines.add(machine);
        return machine;
    }

    /// Runs a script and returns the result.
    ///
    /// @param snapshots a directory for the snapshots of the log
    /// @param listener receives one line of text for each event, or is null if no trace is needed
    static Ending run(Script script, Path snapshots, @Nullable Consumer<String> listener) {
        Simulation simulation = played(script, snapshots, listener);
        List<RelativePath> paths = new ArrayList<>();
        Oracle.eachFile(simulation.machines().getFirst().folder(), RelativePath.ROOT, (path, _) -> paths.add(path));
        return new Ending(
                simulation.hash,
                STEPS_MAX - simulation.stepsLeft,
                simulation.log.size(),
                simulation.deaths,
                simulation.violations,
                paths);
    }

    /// Runs a script like [#run], but returns the simulation so that a test can inspect the nodes.
    static Simulation played(Script script, Path snapshots, @Nullable Consumer<String> listener) {
        Simulation simulation = new Simulation(script, snapshots, listener);
        simulation.play(script);
        return simulation;
    }

    SimulatedUpgrade upgrade() {
        return upgrade;
    }

    List<String> violations() {
        return violations;
    }

    boolean hasStreams() {
        return hasStreams;
    }

    boolean hasRescans() {
        return setting.hasRescans();
    }

    /// Returns whether programs edit the ignore rules in this run.
    boolean hasRules() {
        return hasRules;
    }

    /// Returns whether a machine is restored from an image or a backup in this run.
    boolean hasRestores() {
        return hasRestores;
    }

    /// Returns the tree that all folders must have at the end, if the script contains [Script.Happening.IsFinal].
    Optional<Map<RelativePath, String>> finalTree() {
        return Optional.ofNullable(finalTree);
    }

    Optional<ErasureOracle> erasures() {
        return Optional.ofNullable(erasures);
    }

    /// Returns whether an administrator has erased every version that has this content.
    boolean isErased(Digest content) {
        return erasures != null && erasures.isErased(content);
    }

    Optional<DatabaseOracle> databases() {
        return Optional.ofNullable(databases);
    }

    Optional<RewindOracle> rewinds() {
        return Optional.ofNullable(rewinds);
    }

    Optional<Operators> operators() {
        return Optional.ofNullable(operators);
    }

    /// Returns whether a node may have missed inotify events, so that only a scan can find all changes.
    boolean mayBeUnaware(SimulatedMachine machine) {
        return deaf.contains(machine) || unawareNodes > 0;
    }

    private void play(Script script) {
        hasRules = script.lines().stream()
                .anyMatch(
                        line -> line.happening() instanceof Script.Happening.Acts(int _, UserStep.SaveRules _, int _));
        erasures = script.has(Script.Happening.Erases.class) ? new ErasureOracle(this) : null;
        rewinds = script.has(Script.Happening.MarksMoment.class) ? new RewindOracle(this) : null;
        if (script.has(Script.Happening.Order.class)) {
            operators = new Operators(this, script);
        }
        hasRestores = script.lines().stream()
                .anyMatch(line -> line.happening() instanceof Script.Happening.RestoresImage
                        || line.happening() instanceof Script.Happening.RestoresBackup
                        || line.happening() instanceof Script.Happening.Reinstalled);
        if (script.isOfOneWriter()) {
            noConflicts = new NoConflicts(this, machine(LoneWriter.MACHINE));
        }
        routine = script.routine()
                .map(one -> new RoutineOracle(this, one, script))
                .orElse(null);
        locks = script.has(Script.Happening.Locks.class) ? new SimulatedLocks(this, script) : null;
        databases =
                script.has(Script.Happening.UsesDatabase.class) || script.has(Script.Happening.HandlesDatabase.class)
                        ? new DatabaseOracle(this, setting.seed())
                        : null;
        machines.forEach(SimulatedMachine::start);
        soundnessChanged();
        follower.follow(script.lines().isEmpty() ? 0 : script.lines().getLast().atNanos());
        for (Script.Line line : script.lines()) {
            goOnUntil(line.atNanos());
            happens(line.happening());
        }
        goOnUntil(time.nowNanos() + Duration.ofMillis(500).toNanos());
        endAllFaults();
        awaitIdle(script);
        upgrade.judge();
        if (violations.isEmpty() && databases != null) {
            new Oracle(this).judgeNodes();
            databases.judge();
        } else if (violations.isEmpty()) {
            new Oracle(this).judge();
            follower.judge();
            erasures().ifPresent(ErasureOracle::judge);
            rewinds().ifPresent(RewindOracle::judge);
            Optional.ofNullable(locks).ifPresent(SimulatedLocks::judge);
            owners.judge(script);
            SimulatedOffices.judge(this, script);
            if (routine != null) {
                routine.judge();
            }
            if (operators != null) {
                operators.judge();
            }
        }
    }

    private void goOnUntil(long untilNanos) {
        stepsLeft -= time.until(untilNanos, Math.max(0, stepsLeft));
        if (stepsLeft <= 0) {
            violation("it does not come to rest: " + STEPS_MAX + " steps");
        }
    }

    private void endAllFaults() {
        tell("all troubles end", "");
        machines.forEach(machine -> machine.user().closeAll());
        log.setWeather(SimulatedLog.Weather.FAIR);
        log.heal();
        for (SimulatedMachine machine : machines) {
            hears(machine, false);
            machine.diskSpace().unlimit();
            SimulatedProcess process = machine.process();
            if (process != null) {
                process.spare();
            }
            machine.start();
        }
    }

    private void awaitIdle(Script script) {
        long limitNanos = time.nowNanos() + STILL_WITHIN.toNanos();
        long stillSinceNanos = time.nowNanos();
        // Wait an extra minute in two cases. A node without file leases watches replaced files for a minute. In a
        // run with administrators' commands, the cleanup of unused files in `staged/` takes about as long.
        Duration stillFor =
                setting.hasLeases() && operators == null && databases == null ? STILL_FOR : STILL_FOR.plusMinutes(1);
        if (script.has(Script.Happening.WritesFail.class)) {
            // After a series of failed writes, a node pauses this long before its next attempt.
            stillFor = stillFor.plus(RefusedContents.PAUSE_MAX);
        }
        long size = log.size();
        int placed = ledger.placed().size();
        while (time.nowNanos() - stillSinceNanos < stillFor.toNanos() && violations.isEmpty()) {
            goOnUntil(time.nowNanos() + Duration.ofSeconds(1).toNanos());
            if (log.size() != size || ledger.placed().size() != placed || !isRecovered()) {
                placed = ledger.placed().size();
                size = log.size();
                stillSinceNanos = time.nowNanos();
            }
            if (time.nowNanos() > limitNanos) {
                violation("the log does not become still: " + size + " entries");
            }
        }
    }

    /// Returns whether all running nodes have finished verifying their files after a power loss.
    private boolean isRecovered() {
        return machines.stream()
                .map(SimulatedMachine::process)
                .allMatch(process -> process == null || process.replica().isRecovered());
    }

    /// Runs the simulation for one more second of virtual time.
    void rest() {
        goOnUntil(time.nowNanos() + Duration.ofSeconds(1).toNanos());
    }

    // --- events of the script ---

    private void happens(Script.Happening happening) {
        tell("happens", happening);
        switch (happening) {
            case Script.Happening.Acts(int machine, UserStep step, int afterOperations) ->
                machine(machine).user().act(step, afterOperations, USER_PATIENCE.toNanos());
            case Script.Happening.Killed(int machine, int afterOperations) -> kill(machine(machine), afterOperations);
            case Script.Happening.KilledWhileAppending(int machine) ->
                Objects.requireNonNull(machine(machine).process()).killWhileAppending();
            case Script.Happening.PowerLost(int machine, int afterOperations) ->
                losePower(machine(machine), afterOperations);
            case Script.Happening.DiskFails(int machine) ->
                machine(machine).disk().durable().fail();
            case Script.Happening.PowerLostEverywhere() -> machines.forEach(machine -> losePower(machine, 0));
            case Script.Happening.Started(int machine) -> restart(machine(machine));
            case Script.Happening.CutOff(int machine) -> cutOff(machine(machine));
            case Script.Happening.UsesStreams(), Script.Happening.PlansEverything() -> {}
            case Script.Happening.Upgraded(int machine) -> upgrade.upgraded(machine);
            case Script.Happening.Healed() -> {
                isSplit = false;
                log.heal();
            }
            case Script.Happening.Weather(boolean foul) -> {
                isFoul = foul;
                log.setWeather(foul ? SimulatedLog.Weather.FOUL : SimulatedLog.Weather.FAIR);
            }
            case Script.Happening.LeaderChanges(int machine) ->
                log.handOver(machine(machine).member());
            case Script.Happening.Deaf(int machine) -> {
                deaf.add(machine(machine));
                SimulatedProcess process = machine(machine).process();
                if (process != null) {
                    process.watch().goDeaf();
                }
            }
            case Script.Happening.Hears(int machine, boolean tells) -> hears(machine(machine), tells);
            case Script.Happening.ClockSteps(int machine, long byNanos) ->
                machine(machine).stepClock(byNanos);
            case Script.Happening.TakesImage(int machine) -> machine(machine).takeImage();
            case Script.Happening.RestoresImage(int machine, boolean isFolderOnly) ->
                machine(machine).restoreImage(isFolderOnly);
            case Script.Happening.RestoresBackup(int machine) ->
                machine(machine).restoreBackup();
            case Script.Happening.Reinstalled(int machine, boolean isCopied) ->
                machine(machine).reinstall(isCopied);
            case Script.Happening.LosesJournal(int machine) -> machine(machine).loseJournal();
            case Script.Happening.WritesFail(int machine, long fileBytesMax) ->
                machine(machine).diskSpace().limitFiles(fileBytesMax);
            case Script.Happening.IsFinal(int machine) -> finalTree = new Oracle(this).tree(machine(machine));
            case Script.Happening.KnowsAccounts(int machine, boolean isKnown) -> owners.know(machine, isKnown);
            case Script.Happening.OwnersByNumber() -> owners.agree(new Command.UseOwnerNumbers());
            case Script.Happening.ReplicatesAttributes() -> owners.agree(SimulatedOffices.AGREEMENT);
            case Script.Happening.Locks run -> Objects.requireNonNull(locks).start(run);
            case Script.Happening.UsesDatabase run ->
                Objects.requireNonNull(databases).start(run);
            case Script.Happening.HandlesDatabase(int machine, DatabaseChores.Chore chore) ->
                Objects.requireNonNull(databases).chores().run(machine(machine), chore);
            case Script.Happening.Order order ->
                Objects.requireNonNull(operators).give(order);
        }
        soundnessChanged();
    }

    SimulatedMachine machine(int number) {
        return machines.get((number - 1) % machines.size());
    }

    private static void kill(SimulatedMachine machine, int afterOperations) {
        SimulatedProcess process = machine.process();
        if (process != null && afterOperations > 0) {
            process.killAfter(afterOperations);
        } else if (process != null) {
            process.kill();
        }
    }

    private static void losePower(SimulatedMachine machine, int afterOperations) {
        SimulatedProcess process = machine.process();
        if (process != null) {
            process.losePowerAfter(afterOperations);
        } else {
            machine.losePower();
        }
    }

    private static void restart(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        if (process != null && process.isDoomed()) {
            process.kill();
        }
        machine.start();
    }

    private void cutOff(SimulatedMachine alone) {
        isSplit = true;
        List<Member> others = machines.stream()
                .filter(machine -> machine != alone)
                .map(SimulatedMachine::member)
                .toList();
        log.split(List.of(others));
    }

    private void hears(SimulatedMachine machine, boolean tells) {
        deaf.remove(machine);
        SimulatedProcess process = machine.process();
        if (process != null) {
            process.watch().hearAgain(tells);
        }
        if (!tells) {
            // Until the next rescan, the node does not know about the changes whose inotify events were lost.
            unawareNodes++;
            time.at(time.nowNanos() + AWARE_AFTER.toNanos(), () -> {
                unawareNodes--;
                soundnessChanged();
            });
        }
    }

    private void soundnessChanged() {
        boolean isSoundNow = !isSplit
                && !isFoul
                && deaf.isEmpty()
                && unawareNodes == 0
                && machines.stream()
                        .allMatch(machine -> machine.isRunning()
                                && !machine.diskSpace().isLimited()
                                && !machine.diskSpace().isRefusing());
        if (isSoundNow != isSound) {
            isSound = isSoundNow;
            machines.forEach(isSoundNow ? SimulatedMachine::soundAgain : SimulatedMachine::unsound);
        }
    }

    /// Called after each step of a program.
    void wrote(UserStep step) {
        if (noConflicts != null) {
            noConflicts.wrote(step);
        }
        if (routine != null) {
            routine.wrote();
        }
    }

    /// Called when a node has renamed or removed an entry in its folder.
    void left(SimulatedMachine machine, RelativePath path, SimulatedDisk.Inode moved) {
        if (noConflicts != null) {
            noConflicts.left(machine, path, moved);
        }
    }

    // --- methods that the simulated components call ---

    VirtualTime time() {
        return time;
    }

    SimulatedLog log() {
        return log;
    }

    SimulatedOwners owners() {
        return owners;
    }

    Ledger ledger() {
        return ledger;
    }

    /// Returns all paths that have appeared in the journal, including the paths of records that the nodes have
    /// pruned.
    Set<RelativePath> namedPaths() {
        return namedPaths;
    }

    /// Returns the machines that have not been removed from the cluster.
    List<SimulatedMachine> machines() {
        return machines.stream().filter(machine -> !machine.isRemoved()).toList();
    }

    /// Returns a random delay before a process starts a queued task.
    Duration lag() {
        return upTo(Duration.ofNanos(setting.lagNanosMax()));
    }

    Duration upTo(Duration most) {
        boolean isSlow = lagRandom.nextInt(4) == 0;
        return Duration.ofNanos(transferRandom.nextLong(1, 2 + (isSlow ? most.toNanos() : most.toNanos() / 16)));
    }

    boolean mayWrite(SimulatedMachine machine, SimulatedDisk.Inode inode) {
        return setting.hasLateWriters() || ledger.isForgotten(inode) || Ledger.find(machine.folder(), inode) != null;
    }

    /// Called when a machine has applied a commit to its catalog.
    void applied(SimulatedMachine machine, Catalog catalog, long logIndex) {
        if (catalog.appliedIndex() == logIndex) {
            Digest digest = catalog.read(Catalog.View::digest);
            Digest before = digests.putIfAbsent(logIndex, digest);
            if (before != null && !before.equals(digest)) {
                violation("the catalogs differ at " + logIndex);
            }
            mix(digest.hashCode());
            if (noConflicts != null) {
                noConflicts.applied(catalog);
            }
            if (before == null) {
                ledger.committed(logIndex);
                follower.committed(catalog, logIndex);
                erasures().ifPresent(oracle -> oracle.committed(catalog));
                databases().ifPresent(oracle -> oracle.chores().committed(catalog));
                for (JournalLine line : catalog.<List<JournalLine>>read(view -> view.journal(logIndex - 1, 1))) {
                    namedPaths.add(line.path());
                    ledger.growth().committed(line);
                }
            }
        }
        proposal(logIndex)
                .ifPresent(one -> one.contents().forEach(bytes -> ledger.received(machine, Digest.of(bytes))));
        tell(machine, "applied", listener == null ? logIndex : logIndex + " " + text(logIndex));
    }

    Optional<Proposal> proposal(long logIndex) {
        Bytes command = log.command(logIndex);
        return command == null
                ? Optional.empty()
                : CommandCodec.decode(command)
                        .flatMap(decoded -> decoded instanceof Command.Propose(Proposal proposal)
                                ? Optional.of(proposal)
                                : Optional.empty());
    }

    SimulatedMachine machineOf(NodeId node) {
        return machines.stream()
                .filter(machine -> machine.member().node().equals(node))
                .findFirst()
                .orElseThrow();
    }

    boolean isCommitted(Digest digest) {
        return LongStream.rangeClosed(1, log.size())
                .mapToObj(this::proposal)
                .flatMap(Optional::stream)
                .flatMap(proposal -> proposal.changes().stream())
                .anyMatch(change -> change.first() instanceof Change.Put put
                        && put.content() instanceof Content.File file
                        && file.digest().equals(digest));
    }

    private String text(long logIndex) {
        Bytes command = log.command(logIndex);
        return command == null
                ? ""
                : CommandCodec.decode(command).map(Object::toString).orElse("?");
    }

    // --- trace and violations ---

    void operation(SimulatedMachine machine, String operation, RelativePath path) {
        mix(31L * operation.hashCode() + path.hashCode());
        if (routine != null) {
            routine.observe(machine);
        }
        if (listener != null) {
            tell("  node " + machine.number() + " " + operation, path);
        }
    }

    void died(SimulatedMachine machine, String operation) {
        deaths++;
        tell(machine, "dies before", operation);
    }

    void tell(SimulatedMachine machine, String what, Object whom) {
        mix(31L * what.hashCode() + machine.number());
        if (listener != null) {
            tell("  node " + machine.number() + " " + what, whom);
        }
    }

    private void tell(String what, Object whom) {
        if (listener != null) {
            listener.accept("%10.4f ms %s %s".formatted(time.nowNanos() / 1e6, what, whom));
        }
    }

    private void mix(long value) {
        hash = (hash ^ value) * 0x9E3779B97F4A7C15L + time.nowNanos();
        hash ^= hash >>> 29;
    }

    void violation(String what) {
        if (violations.size() < VIOLATIONS_MAX) {
            violations.add(what);
            tell("VIOLATION", what);
        }
    }

    void defect(SimulatedMachine machine, Throwable defect) {
        StringBuilder trace = new StringBuilder();
        for (StackTraceElement frame : defect.getStackTrace()) {
            if (trace.length() < 1500 && frame.getClassName().startsWith("dev.lockstep")) {
                trace.append("\n        at ").append(frame);
            }
        }
        violation("node " + machine.number() + " has a defect: " + defect + trace);
    }
}
