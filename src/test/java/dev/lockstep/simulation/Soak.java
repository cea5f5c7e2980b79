package dev.lockstep.simulation;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/// Runs the simulator from the command line, either for many seeds or with a full trace of one seed.
///
///     Soak FIRST COUNT             runs COUNT seeds and prints those that cause a violation
///     Soak tell SEED               prints the trace of one seed
///     Soak routines FIRST COUNT    runs COUNT seeds, using each Routine in turn
///     Soak routine SEED            prints the trace of one seed of "routines"
///     Soak hashes FIRST COUNT      prints a hash of all events for each seed, to compare two builds or JVMs
///     Soak shrink SEED             prints the shortest script that still causes the violation
///
/// System properties select the kind of script:
///
/// - `-Dlockstep.powerLosses=true`: Machines lose power in a third of the seeds.
/// - `-Dlockstep.rules=true`: The ignore rules change in half of the seeds.
/// - `-Dlockstep.gathering=false`: Programs make no nested moves, such as moving `a` to `a/x`, or `a/x` to `a`.
///   Use this to replay a seed that was found without these operations.
/// - `-Dlockstep.oneWriter=true`: Only the programs on one machine write.
/// - `-Dlockstep.rescans=false`: Only inotify events report changes.
/// - `-Dlockstep.runs=false`: No change counts as plain, so that the reconciler decides everything. Without this
///   property, a range of seeds is run both with and without runs.
/// - `-Dlockstep.locks=true`: Most files are lock files.
/// - `-Dlockstep.trees=true`: Every seed has whole directory trees. With `false`, no seed has them. By default,
///   every twentieth seed has them.
/// - `-Dlockstep.witness=true`: The cluster consists of two servers and a witness.
/// - `-Dlockstep.reader=true`: The last machine is a reader.
/// - `-Dlockstep.all=true`: Each seed chooses its own options at random. Add `-Dlockstep.operators=true` to
///   include [Operators], `-Dlockstep.erasures=true` to include erasures, or `-Dlockstep.upgrade=true` to include
///   a [SimulatedUpgrade].
/// - `-Dlockstep.routine=repository`: Every seed runs the named [Routine].
/// - `-Dlockstep.members=true`: Members join and leave.
/// - `-Dlockstep.restores=true`: Every seed runs [VmFaults#restoreChangesNothing].
/// - `-Dlockstep.rejoins=true`: Every seed runs [VmFaults#rejoinChangesNothing].
/// - `-Dlockstep.cutOffWork=true`: Every seed runs [VmFaults#workOutlastsPowerLoss].
/// - `-Dlockstep.rewinds=true`: Every seed runs a script of [RewindOracle].
/// - `-Dlockstep.databases=true`: Every seed runs a script of [DatabaseOracle].
final class Soak {
    private static final boolean HAS_POWER_LOSSES = Boolean.getBoolean("lockstep.powerLosses");

    private static final boolean HAS_GATHERING = Boolean.parseBoolean(System.getProperty("lockstep.gathering", "true"));

    private static final Optional<Boolean> HAS_RUNS =
            Optional.ofNullable(System.getProperty("lockstep.runs")).map(Boolean::parseBoolean);
    private static final boolean HAS_RULES = Boolean.getBoolean("lockstep.rules");

    private static final boolean HAS_RESCANS = Boolean.parseBoolean(System.getProperty("lockstep.rescans", "true"));

    static final ScriptWriter.Options OPTIONS = new ScriptWriter.Options(
            true,
            true,
            true,
            HAS_POWER_LOSSES,
            HAS_GATHERING,
            HAS_RULES,
            HAS_RESCANS,
            Boolean.getBoolean("lockstep.locks"));

    private static final boolean IS_OF_ONE_WRITER = Boolean.getBoolean("lockstep.oneWriter");

    private static final String TREES = System.getProperty("lockstep.trees", "some");
    private static final int SEEDS_PER_TREE = 20;

    private Soak() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        silence();
        switch (arguments[0]) {
            case "tell" -> tell(script(Long.parseLong(arguments[1])));
            case "routines" -> run(Long.parseLong(arguments[1]), Long.parseLong(arguments[2]), Routine::script);
            case "routine" -> tell(Routine.script(Long.parseLong(arguments[1])));
            case "hashes" ->
                hashes(Long.parseLong(arguments[1]), Long.parseLong(arguments[2]))
                        .forEach(System.out::println);
            case "shrink" -> shrink(withRunsAsChosen(script(Long.parseLong(arguments[1]))));
            default -> {
                List<String> found = run(Long.parseLong(arguments[0]), Long.parseLong(arguments[1]), Soak::script);
                if (!found.isEmpty()) {
                    System.exit(1);
                }
            }
        }
    }

    static Script script(long seed) {
        String routine = System.getProperty("lockstep.routine");
        if (routine != null) {
            return Routine.valueOf(routine.toUpperCase(Locale.ROOT)).write(seed);
        }
        if (Boolean.getBoolean("lockstep.databases")) {
            return DatabaseOracle.script(seed);
        }
        if (Boolean.getBoolean("lockstep.chores")) {
            return DatabaseChores.script(seed);
        }
        if (Boolean.getBoolean("lockstep.rewinds")) {
            return RewindOracle.script(seed);
        }
        if (Boolean.getBoolean("lockstep.members")) {
            return MemberRoutine.script(seed);
        }
        if (Boolean.getBoolean("lockstep.transfers")) {
            return MemberRoutine.replacingAll(seed);
        }
        if (Boolean.getBoolean("lockstep.seats")) {
            return MemberRoutine.withVoterSlots(seed);
        }
        if (Boolean.getBoolean("lockstep.restores")) {
            return VmFaults.restoreChangesNothing(seed);
        }
        if (Boolean.getBoolean("lockstep.rejoins")) {
            return VmFaults.rejoinChangesNothing(seed);
        }
        if (Boolean.getBoolean("lockstep.cutOffWork")) {
            return VmFaults.workOutlastsPowerLoss(seed);
        }
        if (Boolean.getBoolean("lockstep.all")) {
            return withAnyOptionsOrUpgrade(seed);
        }
        if (IS_OF_ONE_WRITER) {
            return ScriptWriter.ofOneWriter(seed);
        }
        Script script = hasTrees(seed) ? ScriptWriter.withTrees(seed, OPTIONS) : ScriptWriter.write(seed, OPTIONS);
        script = Boolean.getBoolean("lockstep.reader") ? script.withReader() : script;
        return Boolean.getBoolean("lockstep.witness") ? script.withWitness() : script;
    }

    static Script withAnyOptionsOrUpgrade(long seed) {
        Script script = withAnyOptions(seed);
        return seed % 19 == 0 || Boolean.getBoolean("lockstep.upgrade") ? SimulatedUpgrade.addedTo(script) : script;
    }

    static Script withAnyOptions(long seed) {
        return seed % 5 == 0 ? withoutStreams(seed) : withoutStreams(seed).withStreams();
    }

    /// Returns a script with random options, in which all contents are transferred by individual requests.
    static Script withoutStreams(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        if (random.nextInt(50) == 0) {
            return random.nextInt(4) == 0 ? ScriptWriter.ofOneWriter(seed) : Routine.script(seed);
        }
        switch (new SplittableRandom(~seed).nextInt(100)) {
            case 0, 1, 2 -> {
                return VmFaults.restoreChangesNothing(seed);
            }
            case 3, 4, 5 -> {
                return VmFaults.workOutlastsPowerLoss(seed);
            }
            case 6 -> {
                return seed % 2 == 0
                        ? MemberRoutine.script(seed)
                        : seed % 3 == 0 ? MemberRoutine.replacingAll(seed) : MemberRoutine.withVoterSlots(seed);
            }
            case 7 -> {
                return RewindOracle.script(seed);
            }
            case 8 -> {
                return VmFaults.workAroundPowerLoss(seed);
            }
            default -> {}
        }
        ScriptWriter.Options options = OPTIONS.withPowerLosses(random.nextBoolean())
                .withRules(random.nextInt(4) == 0)
                .withLocks(random.nextInt(8) == 0)
                .withRescans(random.nextInt(10) > 0);
        Script script =
                random.nextInt(200) == 0 ? ScriptWriter.withTrees(seed, options) : ScriptWriter.write(seed, options);
        script = random.nextBoolean() ? EverydayPrograms.addedTo(script) : script;
        script = random.nextInt(8) == 0 ? script.withFailingDisks() : script;
        script = random.nextInt(8) == 0 ? script.withWitness() : script;
        script = random.nextInt(12) == 0 ? script.withoutLeases() : script;
        boolean hasReader = random.nextInt(8) == 0 || Boolean.getBoolean("lockstep.reader");
        script = hasReader && !script.setting().hasWitness() ? script.withReader() : script;
        boolean hasOperators = random.nextInt(3) == 0 || Boolean.getBoolean("lockstep.operators");
        script = withAnyVmFaults(script, random);
        script = hasOperators ? Operators.addedTo(script) : script;
        return random.nextInt(12) == 0 || Boolean.getBoolean("lockstep.erasures")
                ? ErasureOracle.addedTo(script)
                : script;
    }

    private static Script withAnyVmFaults(Script script, SplittableRandom random) {
        Script restored = random.nextInt(6) == 0 ? VmFaults.withRestore(script) : script;
        Script timed = random.nextInt(6) == 0 ? VmFaults.withWrongClocks(restored) : restored;
        return random.nextInt(6) == 0 ? VmFaults.withWriteErrors(timed) : timed;
    }

    private static boolean hasTrees(long seed) {
        return switch (TREES) {
            case "true" -> true;
            case "false" -> false;
            default -> seed % SEEDS_PER_TREE == SEEDS_PER_TREE - 1;
        };
    }

    /// Turns logging off. The production code would otherwise warn about every fault that the simulator injects.
    static void silence() {
        ((Logger) LoggerFactory.getLogger("dev.lockstep")).setLevel(Level.OFF);
    }

    /// Runs a range of seeds in parallel on all processors.
    ///
    /// @return one line for each seed that caused a violation
    static List<String> run(long first, long count, ScriptWriter.Options options)
            throws IOException, InterruptedException {
        return run(first, count, seed -> ScriptWriter.write(seed, options));
    }

    static List<String> run(long first, long count, LongFunction<Script> writer)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        AtomicLong next = new AtomicLong(first);
        ConcurrentLinkedQueue<String> found = new ConcurrentLinkedQueue<>();
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < Runtime.getRuntime().availableProcessors(); i++) {
            Path snapshots = Files.createTempDirectory("lockstep-simulation");
            Thread.Builder builder = Thread.ofPlatform().uncaughtExceptionHandler((_, defect) -> {
                defect.printStackTrace();
                found.add("the remaining seeds of a thread were not run: " + defect);
            });
            threads.add(builder.start(() -> {
                for (long seed = next.getAndIncrement(); seed < first + count; seed = next.getAndIncrement()) {
                    for (boolean hasRuns : HAS_RUNS.map(List::of).orElse(List.of(true, false))) {
                        violationsOf(seed, writer.apply(seed), hasRuns, snapshots)
                                .ifPresent(found::add);
                    }
                    if ((seed - first) % 1_000 == 999) {
                        System.out.println("at seed " + seed);
                    }
                }
                clear(snapshots);
                snapshots.toFile().delete();
            }));
        }
        for (Thread thread : threads) {
            thread.join();
        }
        double minutes = Duration.ofNanos(System.nanoTime() - began).toMillis() / 60_000.0;
        System.out.printf(
                Locale.ROOT,
                "seeds %d to %d: %d violating, %.0f seeds/min%n",
                first,
                first + count - 1,
                found.size(),
                count / minutes);
        return List.copyOf(found);
    }

    /// Runs one script, and prints and returns a line with its violations if it has any.
    private static Optional<String> violationsOf(long seed, Script script, boolean hasRuns, Path snapshots) {
        List<String> violations = Simulation.run(hasRuns ? script : script.withoutRuns(), snapshots, null)
                .violations();
        clear(snapshots);
        if (violations.isEmpty()) {
            return Optional.empty();
        }
        String line = "seed %d%s: %s (%d)"
                .formatted(seed, hasRuns ? "" : " without runs", String.join("; ", violations), violations.size());
        System.out.println(line);
        return Optional.of(line);
    }

    static void clear(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
        } catch (IOException failure) {
            throw new java.io.UncheckedIOException(failure);
        }
    }

    /// Returns one line for each seed, with a hash of all events in its run. Each seed chooses its own options.
    static List<String> hashes(long first, long count) throws IOException {
        Path snapshots = Files.createTempDirectory("lockstep-simulation");
        List<String> hashes = new ArrayList<>();
        for (long seed = first; seed < first + count; seed++) {
            Simulation.Ending ending = Simulation.run(withAnyOptions(seed), snapshots, null);
            hashes.add(seed + " " + Long.toHexString(ending.hash()) + " " + ending.violations());
            clear(snapshots);
        }
        Files.delete(snapshots);
        return hashes;
    }

    private static Script withRunsAsChosen(Script script) {
        return HAS_RUNS.orElse(true) ? script : script.withoutRuns();
    }

    private static void tell(Script written) throws IOException {
        Script script = withRunsAsChosen(written);
        Path snapshots = Files.createTempDirectory("lockstep-simulation");
        System.out.println(script.text());
        Simulation.Ending ending = Simulation.run(script, snapshots, System.out::println);
        System.out.println(ending);
        clear(snapshots);
    }

    private static void shrink(Script script) throws IOException {
        Path snapshots = Files.createTempDirectory("lockstep-simulation");
        List<String> violations = Simulation.run(script, snapshots, null).violations();
        if (violations.isEmpty()) {
            System.out.println("nothing is violated");
            return;
        }
        String kind = kind(violations.getFirst());
        Shrinking shrinking = new Shrinking(tried -> {
            List<String> found = Simulation.run(tried, snapshots, null).violations();
            clear(snapshots);
            return !found.isEmpty() && kind(found.getFirst()).equals(kind);
        });
        Script shortest = shrinking.shrink(script);
        System.setProperty("plan", System.getProperty("planned", "false"));
        tell(shortest);
    }

    /// Returns a key that identifies the kind of violation. The key is the beginning of the message, with all
    /// digits removed.
    private static String kind(String violation) {
        String text = violation.replaceAll("[0-9]", "");
        return text.substring(0, Math.min(text.length(), 18));
    }
}
