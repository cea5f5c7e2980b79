package dev.lockstep.simulation;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.cluster.Departure;
import dev.lockstep.cluster.JoinTerms;
import dev.lockstep.cluster.Seats;
import dev.lockstep.consensus.MemberChange;
import dev.lockstep.consensus.MemberList;
import dev.lockstep.content.ContentStore;
import dev.lockstep.folder.Kind;
import dev.lockstep.model.Content;
import dev.lockstep.model.Digest;
import dev.lockstep.model.Member;
import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import dev.lockstep.model.Retention;
import dev.lockstep.retention.HolderCount;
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
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Administrators who give orders at any moment, and check each answer. For one thread.
final class Operators {
    private static final Duration ASK_AGAIN = Duration.ofMillis(200);
    private static final int ASKED_MAX = 100;

    private final Simulation simulation;
    private final Retention retention;
    /// The contents of files that `sync` has confirmed.
    private final Set<Content.File> confirmed = new LinkedHashSet<>();

    private boolean isRemoving;

    Operators(Simulation simulation, Script script) {
        this.simulation = simulation;
        this.retention = script.lines().stream()
                .<Retention>mapMulti((line, found) -> {
                    if (line.happening() instanceof Happening.BoundsHistory(int versions)) {
                        found.accept(new Retention(Retention.FOR_EVER, Long.MAX_VALUE, versions));
                    }
                })
                .findFirst()
                .orElse(Retention.DEFAULT);
    }

    Retention retention() {
        return retention;
    }

    private boolean isBounded() {
        return !retention.equals(Retention.DEFAULT);
    }

    /// Adds orders to a script: `sync` at random moments and after each start, `sync --from-all`, and sometimes a disk
    /// that fills.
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
        return script.with(lines);
    }

    void give(Happening.Order order) {
        switch (order) {
            case Happening.Syncs(int machine) -> sync(simulation.machine(machine));
            case Happening.Gathers(int machine, int choice) -> gather(simulation.machine(machine), choice);
            case Happening.DiskFills(int machine, long freeBytes) ->
                simulation.machine(machine).room().limit(freeBytes);
            case Happening.Removes(int at, int machine) ->
                remove(simulation.machine(at), simulation.machine(machine), this::discard);
            case Happening.RenewsKey(int machine, JoinTerms.Duty duty) ->
                remove(simulation.machine(machine), simulation.machine(machine), left -> left.renewKey(duty));
            case Happening.Joins(JoinTerms.Duty duty) -> simulation.add(duty).start();
            case Happening.Dies(int machine) -> die(simulation.machine(machine), ASKED_MAX);
            case Happening.BoundsHistory _ -> {}
        }
    }

    // --- sync ---

    private void sync(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        if (process == null || machine.isWitness() || machine.isReader() || simulation.hasRules()) {
            return;
        }
        var _ = commit(process, RelativePath.ROOT);
    }

    private void gather(SimulatedMachine machine, int choice) {
        SimulatedProcess process = machine.process();
        if (process != null && !machine.isWitness() && !simulation.hasRules()) {
            new Gatherer(simulation, process, choice).run(this::commit);
        }
    }

    /// @return completes when the barrier for the path has passed; never if the process ends before
    private CompletableFuture<Void> commit(SimulatedProcess process, RelativePath top) {
        SimulatedMachine machine = process.machine();
        List<Ledger.Owed> saved = simulation.ledger().owed().stream()
                .filter(_ -> !machine.isReader())
                .filter(one -> one.machine() == machine && one.kind() == Kind.FILE && one.inode().writers == 0)
                .toList();
        Map<Ledger.Owed, RelativePath> paths = new LinkedHashMap<>();
        saved.forEach(one -> Optional.ofNullable(Ledger.find(machine.folder(), one.inode()))
                .filter(path -> path.startsWith(top))
                .ifPresent(path -> paths.put(one, path)));
        boolean scans = simulation.mayBeUnaware(machine);
        CompletableFuture<Void> passed = new CompletableFuture<>();
        var _ = process.watch()
                .drain()
                .thenRun(() -> process.run(() -> {
                    var _ = process.replica().barrier(top, scans).thenRun(() -> {
                        confirm(machine, paths);
                        passed.complete(null);
                    });
                }));
        return passed;
    }

    /// Each file that was saved before the order, and has not been touched since, is committed on a majority.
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
            } else {
                simulation.violation("sync is done, but not committed: " + path + ", " + one);
            }
        });
    }

    // --- members ---

    /// @param then takes the machine once it is removed
    private void remove(SimulatedMachine at, SimulatedMachine leaving, Consumer<SimulatedMachine> then) {
        SimulatedProcess process = at.process();
        if (process != null
                && !isRemoving
                && process.members().voters().contains(leaving.member())
                && !process.members().servers().equals(List.of(leaving.member()))) {
            var _ = process.consensus()
                    .readIndex()
                    .thenAccept(logIndex -> process.run(() -> prepare(process, leaving, logIndex, then, ASKED_MAX)));
        }
    }

    /// As [Members#remove] does, which blocks.
    private void prepare(
            SimulatedProcess process,
            SimulatedMachine leaving,
            long logIndex,
            Consumer<SimulatedMachine> then,
            int left) {
        Optional<Departure> departure = process.blocking(() -> Departure.survey(
                process.members(), leaving.member(), logIndex, process.upkeep().survey()));
        if (left > 0 && departure.map(Departure::isPreparing).orElse(true)) {
            process.later(ASK_AGAIN, () -> prepare(process, leaving, logIndex, then, left - 1));
        } else if (departure.isPresent() && departure.get().losses().isEmpty() && !isRemoving) {
            isRemoving = true;
            requireMajorityWithout(process, leaving);
            var _ = process.consensus().change(new MemberChange(leaving.member(), MemberChange.Standing.GONE));
            awaitRemoval(leaving, then, ASKED_MAX);
        } else {
            simulation.tell(leaving, "stays a member", departure.map(Departure::losses));
        }
    }

    private void requireMajorityWithout(SimulatedProcess process, SimulatedMachine leaving) {
        List<Member> staying = process.members().voters().stream()
                .filter(one -> !one.equals(leaving.member()))
                .toList();
        long heard = staying.stream()
                .filter(one -> simulation.log().isTogether(process.machine().member(), one))
                .count();
        if (heard <= staying.size() / 2) {
            simulation.violation("node " + leaving.number() + " leaves with the majority");
        }
    }

    private void awaitRemoval(SimulatedMachine leaving, Consumer<SimulatedMachine> then, int left) {
        if (!simulation.log().membersAt(simulation.log().lastIndex()).contains(leaving.member())) {
            simulation.tell(leaving, "is removed", "");
            then.accept(leaving);
            isRemoving = false;
        } else if (left > 0) {
            simulation.time().after(ASK_AGAIN, () -> awaitRemoval(leaving, then, left - 1));
        } else {
            isRemoving = false;
        }
    }

    private void discard(SimulatedMachine machine) {
        Set<Content.File> before = held();
        machine.remove();
        before.removeAll(held());
        before.removeIf(lost -> isBounded() && !isWorthMost(lost));
        before.forEach(
                lost -> simulation.violation("node " + machine.number() + " leaves with the last copy of " + lost));
    }

    private void die(SimulatedMachine machine, int left) {
        if (mayAnyFail() && !isRemoving) {
            discard(machine);
            isRemoving = true;
            removeDead(machine);
        } else if (left > 0) {
            simulation.time().after(ASK_AGAIN, () -> die(machine, left - 1));
        }
    }

    private void removeDead(SimulatedMachine dead) {
        isRemoving = members().all().contains(dead.member());
        if (isRemoving) {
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

    /// As the verdict: all voters answer, and every server has counted and found no content with too few holders.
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

    /// Whether a content is that of a file, or the last version before it.
    private boolean isWorthMost(Content.File content) {
        return simulation.machines().stream()
                .anyMatch(machine -> new Catalog(machine.catalogStore()).walk(view -> {
                    List<Content> best = new ArrayList<>();
                    view.forEachEntry(entry -> best.add(entry.content()));
                    view.forEachHistory(lines -> lines.getLast().state().ifPresent(state -> best.add(state.content())));
                    return view.appliedIndex() >= lastChangeIndex() && best.contains(content);
                }));
    }

    private long lastChangeIndex() {
        return simulation.log().commits().isEmpty()
                ? 0
                : simulation.log().commits().getLast().logIndex();
    }

    /// The confirmed contents that are on the disk of a member, or in its memory.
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

    // --- at the end ---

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
        judgeSeats();
        for (SimulatedProcess server : servers) {
            requireNothingStaged(server.machine());
            long versions = server.machine()
                    .disk()
                    .there(server.machine().state(), ContentStore.HISTORY)
                    .children
                    .size();
            if (versions > retention.countMax()) {
                simulation.violation("node " + server.machine().number() + " keeps " + versions + " old versions");
            }
            HolderCount count = server.upkeep().holders();
            if (!count.isComplete() || count.few() > 0) {
                simulation.violation("node " + server.machine().number() + " still counts: " + count);
            }
        }
        for (Content.File content : confirmed) {
            long holders =
                    servers.stream().filter(server -> holds(server, content)).count();
            // Whether a content may be gone is for the oracle to say.
            boolean isOwed = isBounded() ? isWorthMost(content) : holders > 0 && isNamed(servers.getFirst(), content);
            if (isOwed && holders <= servers.size() / 2) {
                simulation.violation("confirmed, but on " + holders + " of " + servers.size() + " servers: " + content);
            }
        }
    }

    /// No reader ever became a fourth voter, and none waits while a seat is free.
    private void judgeSeats() {
        for (long logIndex = 1; logIndex <= simulation.log().lastIndex(); logIndex++) {
            MemberList before = simulation.log().listAt(logIndex - 1);
            List<Member> voters = simulation.log().membersAt(logIndex);
            if (voters.size() > Seats.VOTERS && before.readers().stream().anyMatch(voters::contains)) {
                simulation.violation("a reader became one of " + voters.size() + " voters at " + logIndex);
            }
        }
        if (members().voters().size() < Seats.VOTERS && !members().writers().isEmpty()) {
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
        // An ignored file may keep an entry from being placed.
        if (!staged.isEmpty() && !simulation.hasRules()) {
            simulation.violation("node " + machine.number() + " keeps in staged/: " + staged);
        }
    }
}
