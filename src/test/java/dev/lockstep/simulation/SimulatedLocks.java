package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HeldLock;
import dev.lockstep.history.lock.Lease;
import dev.lockstep.history.lock.LockLeases;
import dev.lockstep.history.lock.LockLeases.LockClaim;
import dev.lockstep.history.lock.Locks;
import dev.lockstep.simulation.Script.Happening;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Simulates `lockstep lock` with the production [LockLeases] and [Lease]. It checks that no two commands overlap,
/// that tokens increase, and that each command finds the file of the previous one unless a takeover is allowed.
///
/// Every command ignores SIGTERM, so it runs until its grace period has ended.
final class SimulatedLocks {
    private static final RelativePath PATH = RelativePath.of("counter");
    private static final Duration RETRY = Duration.ofMillis(700);
    private static final Duration PATIENCE = Duration.ofSeconds(100);
    private static final long SCRIPT_NANOS = Duration.ofSeconds(100).toNanos();

    private final Simulation simulation;
    private final VirtualTime time;
    private final boolean hasTakeovers;
    private final Map<SimulatedProcess, LockLeases> nodes = new HashMap<>();
    private @Nullable Holder running;
    private long lastToken;
    private int holders;
    private int saves;

    SimulatedLocks(Simulation simulation, Script script) {
        this.simulation = simulation;
        this.time = simulation.time();
        this.hasTakeovers = script.lines().stream()
                .anyMatch(line -> line.happening() instanceof Happening.Locks run && run.isTakeover());
        time.after(Locks.SWEEP_EVERY, this::sweep);
    }

    /// Returns a script with kills, partitions and clock steps, some of which last much longer than a lease. With
    /// an odd seed, the waiters may take over.
    static Script write(long seed) {
        Script usual = ScriptWriter.write(seed, Soak.OPTIONS);
        Random random = new Random(seed * 31 + 17);
        int machines = usual.setting().machines();
        List<Script.Line> lines = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            long runNanos = random.nextLong(random.nextInt(3) == 0 ? SCRIPT_NANOS / 2 : SCRIPT_NANOS / 100);
            Happening run =
                    new Happening.Locks(1 + random.nextInt(machines), runNanos, seed % 2 == 1, random.nextInt(6) == 0);
            lines.add(new Script.Line(random.nextLong(SCRIPT_NANOS), run));
        }
        for (int i = 0; i < 6; i++) {
            int machine = 1 + random.nextInt(machines);
            long atNanos = random.nextLong(SCRIPT_NANOS);
            List<Happening> fault = switch (random.nextInt(6)) {
                case 0, 1 -> List.of(new Happening.Killed(machine, 0), new Happening.Started(machine));
                case 2, 3 -> List.of(new Happening.CutOff(machine), new Happening.Healed());
                case 4 -> List.of(new Happening.Weather(true), new Happening.Weather(false));
                default ->
                    List.of(
                            new Happening.ClockSteps(machine, random.nextLong(-36 * SCRIPT_NANOS, 36 * SCRIPT_NANOS)),
                            new Happening.LeaderChanges(machine));
            };
            lines.add(new Script.Line(atNanos, fault.getFirst()));
            lines.add(new Script.Line(atNanos + random.nextLong(SCRIPT_NANOS / 2), fault.getLast()));
        }
        // The last command starts after all faults, and the script lasts until every waiter has given up.
        lines.add(new Script.Line(SCRIPT_NANOS * 3 / 2, new Happening.Locks(1, 0, false, false)));
        lines.add(new Script.Line(SCRIPT_NANOS * 3, new Happening.Healed()));
        return usual.with(lines);
    }

    void start(Happening.Locks run) {
        new Holder(run).acquire();
    }

    void judge() {
        if (saves == 0
                || !new Catalog(simulation.machine(1).catalogStore())
                        .read(view -> view.locks().all())
                        .isEmpty()) {
            simulation.violation("a lock is still held, or no command has finished: " + saves + " of " + holders);
        }
    }

    // --- the nodes ---

    private LockLeases leases(SimulatedProcess node) {
        return nodes.computeIfAbsent(
                node, _ -> new LockLeases(node.machine().member().node(), time::nowNanos, node.machine()));
    }

    private static Optional<HeldLock> record(SimulatedProcess node) {
        return node.catalog().read(view -> view.locks().holder(PATH));
    }

    /// Runs `next` on the node once it has applied the log index that a request returns.
    private void applied(SimulatedProcess node, CompletableFuture<Long> logIndex, Runnable next) {
        var _ = logIndex.thenAccept(index -> node.run(() -> {
            if (node.catalog().appliedIndex() >= index) {
                next.run();
            } else {
                node.later(Duration.ofMillis(100), () -> applied(node, logIndex, next));
            }
        }));
    }

    private void propose(SimulatedProcess node, Command.SwapLock swap, Runnable next) {
        applied(node, node.consensus().propose(node.catalog().encode(swap)), next);
    }

    private void committed(SimulatedProcess node, Runnable next) {
        var _ = node.watch()
                .drain()
                .thenRun(() -> node.run(() -> {
                    var _ = node.replica()
                            .barrier(PATH, simulation.mayBeUnaware(node.machine()))
                            .thenRun(() -> node.run(next));
                }));
    }

    private void sweep() {
        for (SimulatedMachine machine : simulation.machines()) {
            on(
                    machine,
                    node -> leases(node)
                            .expire(node.catalog().read(view -> view.locks().all()), _ -> false)
                            .forEach(swap -> {
                                Runnable proposal = () -> propose(node, swap, () -> {});
                                if (swap.next().isPresent()) {
                                    proposal.run();
                                } else {
                                    committed(node, proposal);
                                }
                            }));
        }
        time.after(Locks.SWEEP_EVERY, this::sweep);
    }

    private static void on(SimulatedMachine machine, Consumer<SimulatedProcess> request) {
        SimulatedProcess node = machine.process();
        if (node != null && machine.isRunning()) {
            node.run(() -> request.accept(node));
        }
    }

    private void claim(SimulatedProcess node, LockClaim claim, int swapsLeft, LongConsumer granted) {
        Optional<HeldLock> lock = record(node);
        if (leases(node).grants(claim, lock)) {
            granted.accept(lock.orElseThrow().token());
        } else if (swapsLeft > 0) {
            leases(node)
                    .pursue(claim, lock)
                    .ifPresent(swap -> propose(node, swap, () -> claim(node, claim, swapsLeft - 1, granted)));
        }
    }

    /// One wrapper and its command. Requests may be answered late and out of order.
    private final class Holder {
        private final Happening.Locks run;
        private final SimulatedMachine machine;
        private final String id = "holder-%016d".formatted(++holders);
        private final long giveUpNanos = time.nowNanos() + PATIENCE.toNanos();
        private @Nullable Lease lease;
        private boolean hasStarted;
        private boolean hasExited;

        Holder(Happening.Locks run) {
            this.run = run;
            this.machine = simulation.machine(run.machine());
        }

        private void ask(LockClaim.Mode mode, BiConsumer<Long, Long> granted) {
            long askedNanos = time.nowNanos();
            LockClaim claim = new LockClaim(PATH, id, "", mode);
            on(
                    machine,
                    node -> applied(
                            node,
                            node.consensus().readIndex(),
                            () -> claim(node, claim, 3, token -> granted.accept(token, askedNanos))));
        }

        void acquire() {
            if (lease != null || time.nowNanos() > giveUpNanos) {
                return;
            }
            ask(run.isTakeover() ? LockClaim.Mode.TAKE_OVER : LockClaim.Mode.ACQUIRE, (token, askedNanos) -> {
                if (lease == null) {
                    Lease own = new Lease(time::nowNanos, askedNanos);
                    lease = own;
                    renew(own, token);
                }
            });
            time.after(RETRY, this::acquire);
        }

        /// Renews the lease, and waits for the files until the command has started.
        private void renew(Lease own, long token) {
            if (hasExited || own.isOver()) {
                return;
            }
            ask(LockClaim.Mode.RENEW, (_, askedNanos) -> own.renew(askedNanos));
            if (!hasStarted) {
                on(
                        machine,
                        node -> applied(node, CompletableFuture.completedFuture(token), () -> {
                            var _ = node.replica()
                                    .arrived(PATH, token)
                                    .thenRun(() -> time.after(Duration.ZERO, () -> begin(own, token)));
                        }));
            }
            time.after(Lease.RENEW_EVERY, () -> renew(own, token));
        }

        private void begin(Lease own, long token) {
            if (hasStarted || own.isOver()) {
                return;
            }
            hasStarted = true;
            simulation.tell(machine, "starts a command under the lock", id);
            if (running != null || token <= lastToken) {
                simulation.violation(
                        "two holders overlap, or a token is reused: " + id + " has " + token + " after " + lastToken);
            }
            SimulatedDisk.Inode file = machine.disk().findOrNull(machine.folder(), PATH);
            if (!hasTakeovers
                    && saves > 0
                    && (file == null || !Arrays.equals(file.bytes, SimulatedUser.text(saves, 1)))) {
                simulation.violation(id + " does not find the file that the previous holder saved");
            }
            running = this;
            lastToken = token;
            work(own, time.nowNanos() + run.runNanos());
        }

        private void work(Lease own, long doneNanos) {
            long nextNanos = Math.min(doneNanos, own.endNanos() + Lease.GRACE.toNanos());
            if (time.nowNanos() < nextNanos) {
                time.at(nextNanos, () -> work(own, doneNanos));
                return;
            }
            for (UserStep step : List.of(
                    new UserStep.Open(0, PATH, UserStep.Opening.TRUNCATE),
                    new UserStep.Write(0, ++saves, 1),
                    new UserStep.Close(0))) {
                machine.user().act(step, 0, 0);
            }
            running = null;
            hasExited = true;
            if (!run.isKilled() && !own.isOver()) {
                on(
                        machine,
                        node -> committed(
                                node,
                                () -> record(node)
                                        .filter(lock -> leases(node).isHolder(id, lock))
                                        .ifPresent(lock ->
                                                propose(node, LockLeases.swap(PATH, lock.version(), null), () -> {}))));
            }
        }
    }
}
