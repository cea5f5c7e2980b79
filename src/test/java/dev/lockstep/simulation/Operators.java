package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Retention;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.RemovalRun;
import dev.lockstep.cluster.members.VoterSlots;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.history.retention.HolderCount;
import dev.lockstep.simulation.Script.Happening;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Simulates administrators who run commands at random times, and checks the result of each command. Not
/// thread-safe.
final class Operators {
    private static final Duration ASK_AGAIN = Duration.ofMillis(200);
    private static final int ASKED_MAX = 100;
    private static final int COUNT_SECONDS_MAX = 10;

    private final Simulation simulation;
    private final Retention retention;
    /// The file contents that a successful `sync` has confirmed as committed.
    private final Set<Content.File> confirmed = new LinkedHashSet<>();

    /// All versions of the ignore rules that occur in the script.
    private final List<IgnoreRules> rules;
    /// The machines to which the script transfers a vote.
    private final Set<Integer> heirs;

    private int removals;
    private boolean isAnyDead;
    private boolean hasFilled;
    private final boolean mountsFolders;

    Operators(Simulation simulation, Script script) {
        this.simulation = simulation;
        this.mountsFolders = script.has(Happening.MountsFolders.class);
        this.heirs = script.lines().stream()
                .flatMap(line -> line.happening() instanceof Happening.TransfersVote transfer
                        ? Stream.of(transfer.to())
                        : Stream.empty())
                .collect(Collectors.toSet());
        this.rules = script.lines().stream()
                .flatMap(line ->
                        line.happening() instanceof Happening.Acts(int _, UserStep.SaveRules(String text), int _)
                                ? Stream.of(IgnoreRules.parse(Bytes.utf8(text)))
                                : Stream.empty())
                .toList();
        this.retention = script.lines().stream()
                .<Retention>mapMulti((line, found) -> {
                    if (line.happening() instanceof Happening.BoundsHistory(int versions)) {
                        found.accept(new Retention(Retention.UNLIMITED_AGE, Long.MAX_VALUE, versions));
                    }
                })
                .findFirst()
                .orElse(simulation.rewinds().isPresent() ? RewindOracle.RETENTION : Retention.DEFAULT);
    }

    boolean transfersVotes() {
        return !heirs.isEmpty();
    }

    boolean mountsFolders() {
        return mountsFolders;
    }

    Retention retention() {
        return retention;
    }

    /// Returns whether a node may have pruned the content because a disk was full. When disks are full, only the
    /// last version of each file is guaranteed to be kept, and only on one server.
    boolean mayBePruned(Digest content) {
        return hasFilled && (simulation.hasRestores() || !isWorthMost(content));
    }

    private boolean isBounded() {
        return !retention.equals(Retention.DEFAULT);
    }

    /// Returns the script with commands added: `sync` at random times and after each start of a node, and
    /// `sync --from-all` at random times. Occasionally a disk also fills up. In every third run, the folders are
    /// mount points.
    static Script addedTo(Script script) {
        SplittableRandom random = new SplittableRandom(script.setting().seed() * 31 + 60);
        List<Script.Line> lines = new ArrayList<>(script.lines());
        int machines = script.setting().machines();
        for (Script.Line line : script.lines()) {
            if (line.happening() instanceof Happening.Started(int machine)) {
                lines.add(
                        new Script.Line(line.atNanos() + random.nextLong(1, 50_000_000), new Happening.Syncs(machine)));
            } else if (random.nextInt(12) == 0) {
                lines.add(new Script.Line(line.atNanos() + 1, new Happening.Syncs(1 + random.nextInt(machines))));
            } else if (random.nextInt(150) == 0) {
                lines.add(new Script.Line(
                        line.atNanos(),
                        new Happening.DiskFills(1 + random.nextInt(machines), random.nextLong(100_000))));
            }
        }
        for (Script.Line line : script.lines()) {
            if (random.nextInt(8) == 0) {
                Happening gathers = new Happening.Gathers(1 + random.nextInt(machines), random.nextInt(1 << 20));
                lines.add(new Script.Line(line.atNanos() + 1, gathers));
            }
        }
        lines.add(new Script.Line(0, new Happening.Syncs(1)));
        if (random.nextInt(3) == 0) {
            lines.add(new Script.Line(0, new Happening.MountsFolders()));
        }
        return script.with(lines);
    }

    void give(Happening.Order order) {
        switch (order) {
            case Happening.Syncs(int machine) -> sync(simulation.machine(machine));
            case Happening.Gathers(int machine, int choice) -> gather(simulation.machine(machine), choice);
            case Happening.DiskFills(int machine, long freeBytes) -> {
                hasFilled = true;
                simulation.machine(machine).diskSpace().limit(freeBytes);
            }
            case Happening.Removes(int at, int machine) ->
                remove(simulation.machine(at), simulation.machine(machine), this::discard);
            case Happening.RenewsKey(int machine, JoinTerms.Duty duty) ->
                remove(simulation.machine(machine), simulation.machine(machine), left -> left.renewKey(duty));
            case Happening.TransfersVote transfer -> transfer(transfer, ASKED_MAX);
            case Happening.Joins(JoinTerms.Duty duty) -> simulation.add(duty).start();
            case Happening.Dies(int machine) -> die(simulation.machine(machine), ASKED_MAX);
            case Happening.BoundsHistory _, Happening.MountsFolders _ -> {}
            case Happening.DeletesHistory(int machine, boolean isOuterToo) -> {
                empty(simulation.machine(machine), ContentStore.HISTORY);
                if (isOuterToo) {
                    empty(simulation.machine(machine), SimulatedMachine.OUTER_HISTORY);
                }
            }
            case Happening.Erases(int machine, int choice) ->
                simulation.erasures().orElseThrow().order(simulation.machine(machine), choice);
            case Happening.MarksMoment(int machine) ->
                simulation.rewinds().orElseThrow().mark(simulation.machine(machine));
        }
    }

    private static void empty(SimulatedMachine machine, RelativePath directory) {
        try {
            for (Name name : names(machine, directory)) {
                machine.disk().unlink(machine.state(), directory.child(name));
            }
        } catch (FolderException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /// Lists a directory below the state directory. A missing directory has no entries.
    private static List<Name> names(SimulatedMachine machine, RelativePath directory) {
        SimulatedDisk.Inode found = machine.disk().findOrNull(machine.state(), directory);
        return found == null ? List.of() : List.copyOf(found.children.keySet());
    }

    // --- sync ---

    private void sync(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        if (process == null || machine.isWitness() || machine.isReader()) {
            return;
        }
        var _ = commit(process, RelativePath.ROOT);
    }

    private void gather(SimulatedMachine machine, int choice) {
        SimulatedProcess process = machine.process();
        if (process != null && !machine.isWitness() && !simulation.hasRules()) {
            new SyncFromAllRun(simulation, process, choice).run(this::commit);
        }
    }

    /// Runs `sync` for a path, and checks that the files saved below that path are committed.
    ///
    /// @return a future that completes when the `sync` has succeeded. The future never completes if the process
    ///     dies first
    private CompletableFuture<Void> commit(SimulatedProcess process, RelativePath top) {
        SimulatedMachine machine = process.machine();
        List<Ledger.Owed> saved = simulation.ledger().owed().stream()
                .filter(_ -> !machine.isReader())
                .filter(one -> one.machine() == machine && one.kind() == Kind.FILE && one.inode().writers == 0)
                .toList();
        Map<Ledger.Owed, RelativePath> paths = new LinkedHashMap<>();
        saved.forEach(one -> Optional.ofNullable(Ledger.find(machine.folder(), one.inode()))
                .filter(path -> path.startsWith(top) && rules.stream().noneMatch(some -> some.isIgnored(path, false)))
                .ifPresent(path -> paths.put(one, path)));
        boolean scans = simulation.mayBeUnaware(machine);
        CompletableFuture<Void> passed = new CompletableFuture<>();
        var _ = process.watch()
                .drain()
                .thenRun(() -> process.run(() -> {
                    var _ = process.replica()
                            .barrier(top, scans)
                            .thenCompose(_ -> process.replica().status())
                            .thenAccept(status -> {
                                // The real `sync` command fails if the node has halted because its disk was
                                // rolled back. In that case, do not record the files as confirmed.
                                if (!status.isOlder()) {
                                    confirm(machine, paths);
                                    passed.complete(null);
                                }
                            });
                }));
        return passed;
    }

    /// Checks that all files that were saved before the `sync` command are committed. Files that a program has
    /// touched since then are skipped.
    private void confirm(SimulatedMachine machine, Map<Ledger.Owed, RelativePath> saved) {
        Set<Ledger.Owed> owed = new HashSet<>(simulation.ledger().owed());
        saved.forEach((one, path) -> {
            if (!owed.contains(one)
                    || one.inode().writers > 0
                    || machine.disk().findOrNull(machine.folder(), path) != one.inode()) {
                return;
            }
            if (simulation.isCommitted(one.digest())) {
                confirmed.add(new Content.File(one.digest(), one.inode().bytes.length));
            } else if (!simulation.ledger().isUndoneAfterLoss(one)) {
                simulation.violation("sync is done, but not committed: " + path + ", " + one);
            }
        });
    }

    // --- membership changes ---

    /// @param then called with the leaving machine after it has been removed
    private void remove(SimulatedMachine at, SimulatedMachine leaving, Consumer<SimulatedMachine> then) {
        SimulatedProcess process = at.process();
        if (process != null && !isAnyDead && process.members().voters().contains(leaving.member())) {
            Member member = leaving.member();
            RemovalRun run = run(
                    process,
                    new RemovalRun.Order(member, () -> decided(process, leaving), RemovalRun.Purpose.DEPARTURE));
            AtomicBoolean hasEnded = new AtomicBoolean();
            removals++;
            drive(process, run, leaving, hasEnded);
            awaitRemoval(process, leaving, member, then, hasEnded);
        }
    }

    private RemovalRun run(SimulatedProcess process, RemovalRun.Order order) {
        return new RemovalRun(
                new RemovalRun.Context(
                        process.machine().member().node(),
                        process.consensus(),
                        process.catalog(),
                        process.upkeep().survey(),
                        simulation.time()::nowNanos),
                order);
    }

    /// Transfers a vote as the Kubernetes driver does, which repeats the request until it has succeeded.
    private void transfer(Happening.TransfersVote order, int left) {
        SimulatedMachine from = simulation.machine(order.from());
        SimulatedProcess process = simulation.machine(order.at()).process();
        if (from.isRemoved() || !members().voters().contains(from.member())) {
            return;
        }
        AtomicBoolean hasEnded = new AtomicBoolean(process == null || isAnyDead);
        if (process != null && !isAnyDead) {
            Member heir = simulation.machine(order.to()).member();
            drive(process, run(process, RemovalRun.Order.transfer(from.member(), heir)), from, hasEnded);
        }
        awaitTransfer(order, left, () -> hasEnded.get() || process == null || !process.isAlive());
    }

    private void awaitTransfer(Happening.TransfersVote order, int left, BooleanSupplier hasEnded) {
        SimulatedMachine from = simulation.machine(order.from());
        if (members().readers().contains(from.member())) {
            simulation.tell(from, "has transferred its vote", "");
            if (members().voters().size() < VoterSlots.VOTERS) {
                simulation.violation("a transfer has left " + members().voters().size() + " voters");
            }
            if (order.isDeleted() && !from.isRemoved()) {
                discard(from);
                removeDead(from);
            }
        } else if (!hasEnded.getAsBoolean()) {
            simulation.time().after(Duration.ofMillis(10), () -> awaitTransfer(order, left, hasEnded));
        } else if (left > 0) {
            simulation.time().after(ASK_AGAIN, () -> transfer(order, left - 1));
        }
    }

    /// Drives the removal of a member by scheduling each of its rounds as a task. The production code in
    /// [Members#remove] runs the same rounds in a blocking loop.
    private void drive(SimulatedProcess process, RemovalRun run, SimulatedMachine leaving, AtomicBoolean hasEnded) {
        Optional<Duration> pause = process.blocking(() -> {
                    try {
                        return run.round();
                    } catch (IOException refused) {
                        simulation.tell(leaving, "stays a member", String.valueOf(refused.getMessage()));
                        return Optional.<Duration>empty();
                    }
                })
                .orElse(Optional.of(ASK_AGAIN));
        pause.ifPresentOrElse(
                time -> process.later(time, () -> drive(process, run, leaving, hasEnded)), () -> hasEnded.set(true));
    }

    private Optional<StoreId> decided(SimulatedProcess process, SimulatedMachine leaving) {
        List<Member> staying = process.members().voters().stream()
                .filter(one -> !one.equals(leaving.member()))
                .toList();
        long heard = staying.stream()
                .filter(one -> simulation.log().isTogether(process.machine().member(), one))
                .count();
        if (heard <= staying.size() / 2) {
            simulation.violation("node " + leaving.number() + " leaves with the majority");
        }
        return Optional.empty();
    }

    /// Polls until the removal has finished, so that the removed node can be stopped immediately.
    private void awaitRemoval(
            SimulatedProcess process,
            SimulatedMachine leaving,
            Member member,
            Consumer<SimulatedMachine> then,
            AtomicBoolean hasEnded) {
        if (!members().all().contains(member)) {
            removals--;
            if (!leaving.isRemoved() && leaving.member().equals(member)) {
                simulation.tell(leaving, "is removed", "");
                then.accept(leaving);
            }
        } else if (hasEnded.get() || !process.isAlive()) {
            removals--;
        } else {
            simulation
                    .time()
                    .after(Duration.ofMillis(10), () -> awaitRemoval(process, leaving, member, then, hasEnded));
        }
    }

    private void discard(SimulatedMachine machine) {
        Set<Content.File> before = held();
        machine.remove();
        before.removeAll(held());
        before.removeIf(lost -> simulation.isErased(lost.digest()));
        before.removeIf(lost -> isBounded() && !isWorthMost(lost.digest()));
        before.forEach(
                lost -> simulation.violation("node " + machine.number() + " leaves with the last copy of " + lost));
    }

    private void die(SimulatedMachine machine, int left) {
        // During a member removal, `lockstep status` does not guarantee that the cluster survives the loss of
        // a server. Destroy the machine only when no removal is in progress.
        if (removals == 0 && !isAnyDead && !machine.isRemoved() && mayAnyFail()) {
            discard(machine);
            removeDead(machine);
        } else if (left > 0) {
            simulation.time().after(ASK_AGAIN, () -> die(machine, left - 1));
        }
    }

    private void removeDead(SimulatedMachine dead) {
        isAnyDead = members().all().contains(dead.member());
        if (isAnyDead) {
            simulation.machines().stream()
                    .map(SimulatedMachine::process)
                    .filter(Objects::nonNull)
                    .findFirst()
                    .ifPresent(process -> {
                        var _ = process.consensus().change(new MemberChange(dead.member(), MemberChange.Standing.GONE));
                    });
            simulation.time().after(Duration.ofSeconds(1), () -> removeDead(dead));
        }
    }

    private MemberList members() {
        return simulation.log().listAt(simulation.log().lastIndex());
    }

    /// Returns whether the cluster can survive the loss of any one server, by the same rule as `lockstep status`.
    /// All voters must be reachable. Every server must also have finished counting the copies of its files, and
    /// must have found enough copies of each.
    private boolean mayAnyFail() {
        List<Member> voters = members().voters();
        return voters.size() > 2
                && voters.stream().allMatch(one -> simulation.log().isTogether(voters.getFirst(), one))
                && members().servers().stream()
                        .map(one -> Objects.requireNonNull(
                                        simulation.machineOf(one.node()).process())
                                .upkeep()
                                .holders())
                        .allMatch(count -> count.isComplete() && count.few() == 0);
    }

    /// Returns whether this file content is the current version of a file, or the newest version in the history
    /// of a file. The dropped version of a generated file has a history of its own, but has never been a file.
    private boolean isWorthMost(Digest content) {
        return simulation.machines().stream()
                .anyMatch(machine -> new Catalog(machine.catalogStore()).walk(view -> {
                    List<Content> best = new ArrayList<>();
                    view.forEachEntry(entry -> best.add(entry.content()));
                    view.forEachHistory(lines -> lines.getLast()
                            .state()
                            .filter(_ -> lines.getLast().what() != HistoryRecord.What.DROPPED)
                            .ifPresent(state -> best.add(state.content())));
                    return view.appliedIndex() >= lastChangeIndex()
                            && best.stream()
                                    .anyMatch(one -> one instanceof Content.File file
                                            && file.digest().equals(content));
                }));
    }

    private long lastChangeIndex() {
        return simulation.log().commits().isEmpty()
                ? 0
                : simulation.log().commits().getLast().logIndex();
    }

    /// Returns the file contents that `sync` has confirmed and that at least one member still has, on disk or in
    /// memory.
    private Set<Content.File> held() {
        Set<Digest> there = new HashSet<>();
        for (SimulatedMachine machine : simulation.machines()) {
            Oracle.eachFile(
                    machine.disk().top(),
                    RelativePath.ROOT,
                    (_, inode) -> there.add(simulation.ledger().digests().of(inode)));
        }
        return confirmed.stream()
                .filter(one -> there.contains(one.digest())
                        || simulation.machines().stream()
                                .map(SimulatedMachine::process)
                                .anyMatch(process -> process != null
                                        && process.contents().inline().get(one.digest()) != null))
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    // --- final checks ---

    void judge() {
        List<SimulatedProcess> servers = simulation.machines().stream()
                .filter(machine -> members().servers().contains(machine.member()))
                .map(SimulatedMachine::process)
                .filter(Objects::nonNull)
                .toList();
        for (SimulatedMachine machine : simulation.machines()) {
            boolean isJoined = members().voters().contains(machine.member())
                    || members().readers().contains(machine.member());
            if (!isJoined) {
                simulation.violation("node " + machine.number() + " has not joined");
            }
        }
        judgeVoterCount();
        for (SimulatedProcess server : servers) {
            requireNothingStaged(server.machine());
            long versions = Stream.of(ContentStore.HISTORY, SimulatedMachine.OUTER_HISTORY)
                    .flatMap(directory -> names(server.machine(), directory).stream())
                    .filter(name -> !name.toString().equals("sentinel"))
                    .count();
            long added = retention.isCountAsFolder()
                    ? server.catalog().read(Catalog.View::largestSize).entries()
                    : 0;
            if (versions > retention.countMax() + added) {
                simulation.violation("node " + server.machine().number() + " keeps " + versions + " old versions");
            }
            // The server may still be counting how many copies of each file exist, because it restarts
            // this count two minutes after a member removal was refused.
            for (int left = COUNT_SECONDS_MAX;
                    left > 0 && !server.upkeep().holders().isComplete();
                    left--) {
                simulation.rest();
            }
            HolderCount count = server.upkeep().holders();
            if (!count.isComplete() || count.few() > 0) {
                simulation.violation("node " + server.machine().number() + " still counts: " + count);
            }
        }
        for (Content.File content : confirmed) {
            long holders =
                    servers.stream().filter(server -> holds(server, content)).count();
            boolean isGone = holders == 0
                    && (simulation.ledger().isDestroyedEverywhere(content.digest()) || mayBePruned(content.digest()));
            boolean isOwed =
                    isBounded() ? isWorthMost(content.digest()) : !isGone && isNamed(servers.getFirst(), content);
            if (isOwed && !simulation.isErased(content.digest()) && holders <= servers.size() / 2) {
                simulation.violation("confirmed, but on " + holders + " of " + servers.size() + " servers: " + content);
            }
        }
    }

    /// Checks that non-voting members (readers) were promoted correctly. A reader may become a fourth voter only
    /// to take over a vote, and every transfer must end with three voters. If there are fewer than three voters,
    /// no reader may still be waiting for promotion.
    private void judgeVoterCount() {
        for (long logIndex = 1; logIndex <= simulation.log().lastIndex(); logIndex++) {
            MemberList before = simulation.log().listAt(logIndex - 1);
            List<Member> voters = simulation.log().membersAt(logIndex);
            if (voters.size() > VoterSlots.VOTERS
                    && before.readers().stream()
                            .filter(reader -> !heirs.contains(reader.address().port()))
                            .anyMatch(voters::contains)) {
                simulation.violation("a reader became one of " + voters.size() + " voters at " + logIndex);
            }
        }
        if (transfersVotes() && members().voters().stream().anyMatch(simulation.log()::isFounder)) {
            simulation.violation("a vote was never transferred: " + members().voters());
        }
        if (transfersVotes() && members().voters().size() != VoterSlots.VOTERS) {
            simulation.violation(
                    "the transfers have left these voters: " + members().voters());
        }
        if (members().voters().size() < VoterSlots.VOTERS
                && !members().writers().isEmpty()) {
            simulation.violation("a seat stays free beside " + members().writers());
        }
    }

    private static boolean isNamed(SimulatedProcess server, Content.File content) {
        return server.catalog().walk(view -> {
            List<Content> named = new ArrayList<>();
            view.forEachEntry(entry -> named.add(entry.content()));
            view.forEachHistory(lines ->
                    lines.forEach(line -> line.state().ifPresent(state -> named.add(state.content()))));
            return named.contains(content);
        });
    }

    private static boolean holds(SimulatedProcess server, Content.File content) {
        try {
            return server.contents().has(content.digest());
        } catch (IOException unreadable) {
            return false;
        }
    }

    private void requireNothingStaged(SimulatedMachine machine) {
        Set<Name> staged = machine.disk()
                .there(machine.state(), ContentStore.STAGED)
                .children
                .keySet();
        // In a run with ignore rules, a received file may remain in `staged` because an ignored file occupies
        // its path.
        if (!staged.isEmpty() && !simulation.hasRules()) {
            simulation.violation("node " + machine.number() + " keeps in staged/: " + staged);
        }
    }
}
