package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.simulation.Script.Happening;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the [DatabaseProgram]s of a script, and checks the guarantee for SQLite databases. Whatever a connection
/// finds or a node proposes is a committed state. In the end, all servers have the same states, and each confirmed
/// transaction is in the database or in a conflict copy.
final class DatabaseOracle {
    static final RelativePath PLAIN_LIST = RelativePath.of(".lockstepplain");

    private static final long MILLI_NANOS = 1_000_000;
    /// Stands for a rewind among the numbers of the writing machines.
    private static final int REWIND = 0;

    private final Simulation simulation;
    private final RandomGenerator random;
    private final ModelDatabase model;
    private final boolean hasLog;
    private final DatabaseChores chores;
    /// The running application of each machine. Negative keys are for the one that uses the ignored database.
    private final Map<Integer, DatabaseProgram> programs = new TreeMap<>();
    /// The transactions in each committed state.
    private final Map<Digest, BitSet> states = new HashMap<>(Map.of(Digest.of(Bytes.EMPTY), new BitSet()));
    private final Map<Integer, BitSet> confirmed = new TreeMap<>();
    private final Set<Integer> writers = new TreeSet<>();
    private final Set<Map.Entry<Integer, Digest>> had = new HashSet<>();
    private int transactions;

    DatabaseOracle(Simulation simulation, long seed) {
        this.simulation = simulation;
        this.random = new SplittableRandom(seed);
        this.model = new ModelDatabase(random.nextInt(3) == 0 ? 4096 : 512);
        this.hasLog = random.nextBoolean();
        this.chores = new DatabaseChores(this, simulation, random);
    }

    /// Returns a script in which writers and readers come and go, while nodes are killed, cut off or lose power.
    static Script script(long seed) {
        SplittableRandom random = new SplittableRandom(~seed);
        List<Script.Line> lines = new ArrayList<>();
        long atMillis = 0;
        for (int runs = random.nextInt(2, 7); runs > 0; runs--, atMillis += random.nextInt(20_000)) {
            int count = random.nextInt(4) == 0 ? 0 : random.nextInt(1, 25);
            lines.add(at(
                    atMillis,
                    new Happening.UsesDatabase(
                            random.nextInt(1, 4),
                            count,
                            1 << random.nextInt(12),
                            random.nextInt(4) == 0,
                            random.nextBoolean(),
                            random.nextInt(3) == 0 ? random.nextInt(12 * count + 9) : 0)));
            int victim = random.nextInt(1, 4);
            long faultMillis = atMillis + random.nextInt(1 << random.nextInt(6, 15));
            lines.add(at(
                    faultMillis,
                    switch (random.nextInt(8)) {
                        case 0, 1 -> new Happening.Killed(victim, random.nextInt(300));
                        case 2, 3, 4 -> new Happening.PowerLost(victim, random.nextInt(300));
                        case 5 -> new Happening.CutOff(victim);
                        case 6 -> new Happening.Weather(random.nextBoolean());
                        default -> new Happening.LeaderChanges(victim);
                    }));
            lines.add(at(faultMillis + random.nextInt(30_000), new Happening.Started(victim)));
            lines.add(at(faultMillis + random.nextInt(30_000), new Happening.Healed()));
        }
        return script(seed, lines);
    }

    static Script script(long seed, List<Script.Line> lines) {
        Script script = new Script(
                new Setting(
                        seed,
                        3,
                        seed % 3 == 0 ? 1 : 4 * MILLI_NANOS,
                        seed % 7 > 2,
                        seed % 11 > 7 ? 8 : Long.MAX_VALUE,
                        MILLI_NANOS,
                        false),
                lines);
        return seed % 5 == 0 ? script : script.withStreams();
    }

    static Script.Line at(long millis, Happening happening) {
        return new Script.Line(millis * MILLI_NANOS, happening);
    }

    /// Starts an application, unless one is running on that machine.
    void start(Happening.UsesDatabase run) {
        if (run.transactions() > 0) {
            writers.add(run.machine());
        }
        start(run.machine(), run, chores.nameOn(simulation.machine(run.machine())));
    }

    void startOnIgnored(Happening.UsesDatabase run) {
        start(-run.machine(), run, DatabaseChores.IGNORED);
    }

    private void start(int key, Happening.UsesDatabase run, RelativePath path) {
        programs.values().removeIf(DatabaseProgram::hasEnded);
        DatabaseProgram program = new DatabaseProgram(this, simulation, run, path, random);
        if (programs.putIfAbsent(key, program) == null) {
            program.begin();
        }
    }

    boolean isRunning(SimulatedMachine machine) {
        DatabaseProgram program = programs.get(machine.number());
        return program != null && !program.hasEnded();
    }

    /// Notes that the machine changes the database in another way than by a transaction.
    void changedBy(SimulatedMachine machine) {
        writers.add(machine.number());
    }

    boolean hasOneWriter() {
        return writers.size() == 1;
    }

    DatabaseChores chores() {
        return chores;
    }

    void betweenOperations(SimulatedMachine machine, boolean isInBackground) {
        interleave(programs.get(machine.number()), isInBackground);
        interleave(programs.get(-machine.number()), isInBackground);
    }

    private void interleave(@Nullable DatabaseProgram program, boolean isInBackground) {
        if (program != null && isInBackground && random.nextInt(16) == 0) {
            program.hurry();
        }
        while (program != null && random.nextBoolean()) {
            program.call();
        }
    }

    void losePower(SimulatedMachine machine) {
        Stream.of(machine.number(), -machine.number())
                .map(programs::remove)
                .filter(Objects::nonNull)
                .forEach(DatabaseProgram::end);
    }

    ModelDatabase model() {
        return model;
    }

    boolean hasLog() {
        return hasLog;
    }

    int nextTransaction() {
        return ++transactions;
    }

    /// Returns whether the database on the machine has or had this state.
    boolean hasHad(SimulatedMachine machine, Digest state) {
        return had.contains(Map.entry(machine.number(), state))
                || DatabaseChores.NAMES.stream()
                        .anyMatch(path ->
                                Digest.of(Bytes.wrap(recovered(machine, path))).equals(state));
    }

    void committed(SimulatedMachine machine, RelativePath database, byte[] before, byte[] after, int transaction) {
        if (!database.equals(DatabaseChores.IGNORED) && chores.racesWithRewind(before)) {
            writers.add(REWIND);
        }
        BitSet all = transactionsIn(before);
        all.set(transaction);
        had.add(Map.entry(machine.number(), Digest.of(Bytes.wrap(after))));
        states.put(Digest.of(Bytes.wrap(after)), all);
    }

    void confirmed(SimulatedMachine machine, RelativePath database, int transaction) {
        simulation.tell(machine, "confirms transaction", transaction);
        if (database.equals(DatabaseChores.IGNORED)) {
            chores.confirmedInIgnored(machine, transaction);
        } else {
            confirmedOn(machine).set(transaction);
            chores.confirmed(machine, transaction);
        }
    }

    BitSet confirmedOn(SimulatedMachine machine) {
        return confirmed.computeIfAbsent(machine.number(), _ -> new BitSet());
    }

    BitSet transactionsIn(byte[] image) {
        return transactionsIn(Digest.of(Bytes.wrap(image)));
    }

    BitSet transactionsIn(Digest state) {
        return (BitSet) states.getOrDefault(state, new BitSet()).clone();
    }

    /// Returns the state that a connection on the machine finds.
    byte[] found(SimulatedMachine machine, RelativePath path) {
        byte[] image = recovered(machine, path);
        had.add(Map.entry(machine.number(), Digest.of(Bytes.wrap(image))));
        if (!states.containsKey(Digest.of(Bytes.wrap(image)))) {
            violation(machine, "has a state of " + path + " that no writer has committed");
        }
        return image;
    }

    private byte[] recovered(SimulatedMachine machine, RelativePath path) {
        DatabaseProgram.Names names = DatabaseProgram.Names.of(path);
        return model.recovered(bytes(machine, path), bytes(machine, names.journal()), bytes(machine, names.wal()));
    }

    private static byte[] bytes(SimulatedMachine machine, RelativePath path) {
        SimulatedDisk.Inode file = machine.disk().findOrNull(machine.folder(), path);
        return file == null ? new byte[0] : file.bytes;
    }

    void violation(SimulatedMachine machine, String text) {
        simulation.violation("node " + machine.number() + " " + text);
    }

    /// An empty file beside an empty one has nothing of SQLite's, and is replicated whatever its name is.
    void proposed(SimulatedMachine machine, Change change) {
        if (change.first() instanceof Change.Move move) {
            chores.proposed(machine, move);
        }
        if (bytes(machine, PLAIN_LIST).length > 0
                || !(change.first() instanceof Change.Put put && put.content() instanceof Content.File file)) {
            return;
        }
        RelativePath path = put.entryPath().path();
        boolean isWrong = CompanionFile.of(path.name()) != null
                ? file.sizeBytes() > 0
                : path.equals(DatabaseChores.IGNORED) || (isDatabase(path) && !states.containsKey(file.digest()));
        if (isWrong) {
            violation(machine, "proposes something other than a committed state for " + path);
        }
    }

    static boolean isDatabase(RelativePath path) {
        return path.toString().endsWith(".db");
    }

    void judge() {
        for (SimulatedMachine machine : simulation.machines()) {
            BitSet lost = new BitSet();
            confirmed.values().forEach(lost::or);
            lost.andNot(chores.discarded());
            Map<Name, Content> wanted = new TreeMap<>();
            new Catalog(machine.catalogStore())
                    .walk(view -> view.entriesAfter(EntryId.ROOT, Integer.MAX_VALUE))
                    .forEach(entry -> wanted.put(entry.name(), entry.content()));
            Map<Name, Content> files = new TreeMap<>();
            Oracle.eachFile(machine.folder(), RelativePath.ROOT, (path, file) -> {
                boolean isLocal = CompanionFile.of(path.name()) != null
                        ? file.bytes.length > 0 || !wanted.containsKey(path.name())
                        : path.equals(DatabaseChores.IGNORED);
                if (!isLocal) {
                    byte[] image = isDatabase(path) ? found(machine, path) : file.bytes;
                    files.put(path.name(), new Content.File(Digest.of(Bytes.wrap(image)), image.length));
                    lost.andNot(transactionsIn(image));
                }
            });
            if (!files.equals(wanted)) {
                violation(machine, "has " + files + " instead of " + wanted);
            }
            if (!lost.isEmpty()) {
                violation(machine, "has lost the transactions " + lost);
            }
            if (hasOneWriter()
                    && files.keySet().stream().anyMatch(name -> name.toString().matches(".*conflict.*[.]db"))) {
                violation(machine, "has a conflict copy, although only one server has written");
            }
            chores.judge(machine);
        }
    }
}
