package dev.lockstep.simulation;

import static dev.lockstep.simulation.DatabaseOracle.at;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.replication.replica.ReplicaStatus;
import dev.lockstep.simulation.Script.Happening;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// What people and other programs do with the database of a [DatabaseOracle]: they rename, link, replace, delete,
/// mark and rewind it, keep ordinary files beside it, and use a second database that is ignored.
final class DatabaseChores {
    static final RelativePath IGNORED = RelativePath.of("own.db");
    /// The database has one of these names.
    static final List<RelativePath> NAMES = List.of(DatabaseProgram.MAIN, RelativePath.of("moved.db"));

    private static final RelativePath LINK = RelativePath.of("link.db");
    private static final RelativePath NEXT = RelativePath.of("next.db");
    private static final RelativePath RULES = RelativePath.ROOT.child(IgnoreRules.FILE);
    /// The application renames this file after each transaction, and appends the number of that transaction.
    private static final String TRACK = "track.";

    enum Chore {
        RENAME,
        LINK,
        UNLINK,
        /// A new edition is built beside the database, and renamed over it.
        REPLACE,
        DELETE,
        MARK,
        REWIND,
        USE_IGNORED,
        ADD_TRACK
    }

    private final DatabaseOracle oracle;
    private final Simulation simulation;
    private final RandomGenerator random;
    /// The transactions that somebody has deleted or rewound.
    private final BitSet discarded = new BitSet();
    /// The transactions that any committed image has had.
    private final BitSet committed = new BitSet();
    /// The transactions whose rename was released with a finding.
    private final BitSet released = new BitSet();

    private final Map<Integer, BitSet> ignored = new TreeMap<>();
    private final List<Mark> marks = new ArrayList<>();
    private final Map<Long, Map<RelativePath, Content>> images = new TreeMap<>();

    /// The image of the latest rewind, until the next transaction.
    private Optional<Digest> rewoundTo = Optional.empty();

    /// @param confirmed the transactions that the marking server had confirmed before
    private record Mark(long logIndex, BitSet confirmed) {}

    DatabaseChores(DatabaseOracle oracle, Simulation simulation, RandomGenerator random) {
        this.oracle = oracle;
        this.simulation = simulation;
        this.random = random;
    }

    /// Returns a script of [DatabaseOracle] with chores and small disks. In half of the scripts, one server does
    /// all the work.
    static Script script(long seed) {
        SplittableRandom random = new SplittableRandom(seed * 31 + 77);
        Script plain = DatabaseOracle.script(seed);
        int only = random.nextBoolean() ? random.nextInt(1, 4) : 0;
        IntSupplier machine = () -> only > 0 ? only : random.nextInt(1, 4);
        long endMillis = plain.lines().getLast().atNanos() / 1_000_000 + 30_000;
        List<Script.Line> lines = new ArrayList<>(List.of(
                at(0, new Happening.Acts(1, new UserStep.SaveRules(IGNORED.toString()), 0)),
                at(0, new Happening.HandlesDatabase(machine.getAsInt(), Chore.ADD_TRACK))));
        for (Script.Line line : plain.lines()) {
            lines.add(
                    line.happening() instanceof Happening.UsesDatabase run && only > 0 && run.transactions() > 0
                            ? new Script.Line(
                                    line.atNanos(),
                                    new Happening.UsesDatabase(
                                            only,
                                            run.transactions(),
                                            run.pauseMillis(),
                                            run.isPerRequest(),
                                            run.isEager(),
                                            run.diesAfterCalls()))
                            : line);
        }
        List<Chore> usual = List.of(
                Chore.RENAME,
                Chore.LINK,
                Chore.REPLACE,
                Chore.DELETE,
                Chore.MARK,
                Chore.MARK,
                Chore.REWIND,
                Chore.REWIND);
        for (int count = random.nextInt(2, 9); count > 0; count--) {
            long atMillis = random.nextLong(endMillis);
            int at = machine.getAsInt();
            Chore chore = usual.get(random.nextInt(usual.size()));
            lines.add(at(atMillis, new Happening.HandlesDatabase(at, chore)));
            if (chore == Chore.LINK) {
                lines.add(at(atMillis + random.nextInt(1, 30_000), new Happening.HandlesDatabase(at, Chore.UNLINK)));
            }
            lines.add(at(
                    random.nextLong(endMillis),
                    new Happening.HandlesDatabase(random.nextInt(1, 4), Chore.USE_IGNORED)));
            save(lines, random.nextLong(endMillis), random.nextInt(1, 4), RelativePath.of("page" + random.nextInt(3)));
        }
        if (random.nextInt(3) == 0) {
            lines.add(at(
                    random.nextLong(endMillis),
                    new Happening.DiskFills(random.nextInt(1, 4), random.nextLong(150_000))));
        }
        return plain.with(lines);
    }

    private static void save(List<Script.Line> lines, long atMillis, int machine, RelativePath path) {
        int token = lines.size();
        Stream.of(
                        new UserStep.Open(token, path, UserStep.Opening.TRUNCATE),
                        new UserStep.Write(token, token, 1),
                        new UserStep.Close(token))
                .forEach(step -> lines.add(at(atMillis, new Happening.Acts(machine, step, 0))));
    }

    RelativePath nameOn(SimulatedMachine machine) {
        return NAMES.stream().filter(path -> has(machine, path)).findFirst().orElse(DatabaseProgram.MAIN);
    }

    private static boolean has(SimulatedMachine machine, RelativePath path) {
        return machine.disk().findOrNull(machine.folder(), path) != null;
    }

    BitSet discarded() {
        return discarded;
    }

    void run(SimulatedMachine machine, Chore chore) {
        RelativePath name = nameOn(machine);
        // People stop the application before they handle its files.
        boolean isAtRest = has(machine, name)
                && !oracle.isRunning(machine)
                && DatabaseProgram.Names.of(name).companions().stream().noneMatch(path -> has(machine, path));
        switch (chore) {
            case RENAME ->
                changeIf(
                        isAtRest && !has(machine, other(name)) && !hasCompanions(machine, other(name)),
                        machine,
                        () -> rename(machine, name, other(name)));
            case LINK ->
                changeIf(
                        isAtRest && !has(machine, LINK),
                        machine,
                        () -> machine.disk()
                                .link(machine.disk().there(machine.folder(), name), machine.folder(), LINK));
            case UNLINK -> changeIf(has(machine, LINK), machine, () -> delete(machine, LINK));
            case REPLACE -> changeIf(isAtRest && !has(machine, NEXT), machine, () -> replace(machine, name));
            case DELETE -> changeIf(isAtRest, machine, () -> delete(machine, name));
            case MARK -> mark(machine);
            case REWIND -> rewind(machine);
            case USE_IGNORED -> {
                SimulatedDisk.Inode rules = machine.disk().findOrNull(machine.folder(), RULES);
                if (rules != null
                        && Arrays.equals(rules.bytes, IGNORED.toString().getBytes(UTF_8))) {
                    machine.disk().durable().sync(rules);
                    machine.disk().durable().syncNames();
                    oracle.startOnIgnored(new Happening.UsesDatabase(
                            machine.number(), random.nextInt(1, 6), 300, false, false, random.nextInt(90)));
                }
            }
            case ADD_TRACK ->
                act(machine, () -> machine.disk().closed(opened(machine, RelativePath.of(TRACK + 0)), true));
        }
    }

    private static RelativePath other(RelativePath name) {
        return NAMES.get(1 - NAMES.indexOf(name));
    }

    private static boolean hasCompanions(SimulatedMachine machine, RelativePath name) {
        return DatabaseProgram.Names.of(name).companions().stream().anyMatch(path -> has(machine, path));
    }

    private void changeIf(boolean isPossible, SimulatedMachine machine, Io.Action change) {
        if (isPossible) {
            oracle.changedBy(machine);
            act(machine, change);
        }
    }

    /// The change is durable at once, so that a power loss cannot separate a database from its later companions.
    private static void act(SimulatedMachine machine, Io.Action change) {
        machine.disk().byUser(() -> assertThat(Io.succeeds(change)).isTrue());
        machine.disk().durable().syncNames();
    }

    private static SimulatedDisk.Dentry opened(SimulatedMachine machine, RelativePath path) throws IOException {
        SimulatedDisk.Dentry file = machine.disk().createFile(machine.folder(), path, 0644);
        machine.disk().opened(file.inode, true);
        return file;
    }

    private static void rename(SimulatedMachine machine, RelativePath from, RelativePath to) throws IOException {
        machine.disk().rename(machine.folder(), from, machine.folder(), to, RenameMode.REPLACE);
    }

    private void delete(SimulatedMachine machine, RelativePath path) throws IOException {
        discarded.or(oracle.transactionsIn(machine.disk().there(machine.folder(), path).bytes));
        machine.disk().unlink(machine.folder(), path);
    }

    private void replace(SimulatedMachine machine, RelativePath name) throws IOException {
        byte[] before = oracle.found(machine, name);
        int transaction = oracle.nextTransaction();
        byte[] next = oracle.model().next(before, transaction, random);
        oracle.committed(machine, name, before, next, transaction);
        SimulatedDisk.Dentry file = opened(machine, NEXT);
        machine.disk().setBytes(file, next);
        machine.disk().durable().sync(file.inode);
        machine.disk().closed(file, true);
        rename(machine, NEXT, name);
    }

    // --- files that depend on the database ---

    void confirmed(SimulatedMachine machine, int transaction) {
        machine.folder().children.keySet().stream()
                .filter(name -> name.toString().matches(TRACK + "\\d+"))
                .findFirst()
                .filter(_ -> oracle.hasOneWriter() && random.nextInt(3) == 0)
                .ifPresent(track -> act(
                        machine,
                        () -> rename(machine, RelativePath.ROOT.child(track), RelativePath.of(TRACK + transaction))));
    }

    /// Checks after each commit that no rename has overtaken its transaction, and notes the images of that moment.
    void committed(Catalog catalog) {
        Map<RelativePath, Content> now = new TreeMap<>();
        List<Entry> entries = catalog.walk(view -> view.entriesAfter(EntryId.ROOT, Integer.MAX_VALUE));
        for (Entry entry : entries) {
            RelativePath path = RelativePath.ROOT.child(entry.name());
            if (DatabaseOracle.isDatabase(path) && entry.content() instanceof Content.File file) {
                committed.or(oracle.transactionsIn(file.digest()));
                now.put(path, file);
            }
        }
        images.put(catalog.appliedIndex(), now);
        for (Entry entry : entries) {
            int transaction = transactionOf(entry.name());
            boolean isRenamed = !entry.changed().equals(entry.revision());
            if (transaction > 0
                    && isRenamed
                    && !committed.get(transaction)
                    && !discarded.get(transaction)
                    && !released.get(transaction)) {
                simulation.violation(
                        entry.name() + " is committed before its transaction, at " + catalog.appliedIndex());
            }
        }
    }

    /// A rename may overtake its transaction if the node reports that it cannot replicate the database. The node is
    /// asked when it proposes the rename, and may die before it answers.
    void proposed(SimulatedMachine machine, Change.Move move) {
        int transaction = transactionOf(move.relocations().getFirst().to().name());
        SimulatedProcess process = machine.process();
        if (process == null || transaction == 0 || committed.get(transaction) || released.get(transaction)) {
            return;
        }
        released.set(transaction);
        var _ = process.replica().status().thenAccept(status -> released.set(transaction, reportsDatabase(status)));
    }

    private static boolean reportsDatabase(ReplicaStatus status) {
        return Stream.of(status.changing(), status.unreadable(), status.noRoom())
                .flatMap(List::stream)
                .anyMatch(problem -> DatabaseOracle.isDatabase(problem.path()));
    }

    /// Returns the transaction that a name records, or 0.
    private static int transactionOf(Name track) {
        String name = track.toString();
        return name.matches(TRACK + "\\d+") ? Integer.parseInt(name.substring(TRACK.length())) : 0;
    }

    // --- named moments ---

    /// A mark names the log index that a barrier has reached.
    private void mark(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        BitSet before = (BitSet) oracle.confirmedOn(machine).clone();
        if (process != null) {
            process.run(() -> {
                var _ = process.replica().barrier(false).thenAccept(status -> {
                    if (status.changing().isEmpty() && status.unreadable().isEmpty()) {
                        marked(machine, new Mark(status.handledIndex(), before));
                    }
                });
            });
        }
    }

    private void marked(SimulatedMachine machine, Mark mark) {
        BitSet missing = (BitSet) mark.confirmed().clone();
        missing.andNot(discarded);
        imagesAt(mark)
                .values()
                .forEach(image -> missing.andNot(oracle.transactionsIn(((Content.File) image).digest())));
        if (!missing.isEmpty()) {
            oracle.violation(machine, "has marked " + mark.logIndex() + " without the transactions " + missing);
        }
        marks.add(mark);
    }

    private Map<RelativePath, Content> imagesAt(Mark mark) {
        return images.entrySet().stream()
                .filter(one -> one.getKey() <= mark.logIndex())
                .reduce((_, later) -> later)
                .map(Map.Entry::getValue)
                .orElse(Map.of());
    }

    /// Returns the entry that the machine's history has for a mark. Like a node, it refuses a mark from before its
    /// journal, as after [SimulatedCatalogStore] has imitated an old release.
    private Optional<Entry> deliveredAt(SimulatedMachine machine, Mark mark, RelativePath name) {
        Catalog catalog = new Catalog(machine.catalogStore());
        if (mark.logIndex() < catalog.read(Catalog.View::oldestMoment)) {
            return Optional.empty();
        }

        try (Workspace.Scope scope = MemoryIndexStore.scope()) {
            Optional<Entry> then = catalog.walk(
                    view -> view.before(mark.logIndex(), null, scope).view().find(name));
            Optional<Content> marked = Optional.ofNullable(imagesAt(mark).get(name));
            if (!then.map(Entry::content).equals(marked)) {
                oracle.violation(
                        machine,
                        "has " + then.map(Entry::content) + " as " + name + " for the mark " + mark.logIndex()
                                + ", not " + marked);
            }
            return then;
        }
    }

    /// Proposes the marked image as a rewind does, once a majority has it.
    private void rewind(SimulatedMachine machine) {
        SimulatedProcess process = machine.process();
        Mark mark = marks.isEmpty() ? null : marks.get(random.nextInt(marks.size()));
        if (process == null || mark == null || process.catalog().appliedIndex() < mark.logIndex()) {
            return;
        }
        RelativePath name = nameOn(machine);
        Entry now = process.catalog().find(name).orElse(null);
        Entry then = deliveredAt(machine, mark, name).orElse(null);
        if (now == null
                || then == null
                || !(then.content() instanceof Content.File image)
                || image.equals(now.content())) {
            return;
        }
        EntryPath path = process.catalog().read(view -> view.entryPath(EntryId.ROOT, name.name()));
        Change put = new Change.Conditional(
                List.of(new Change.Expected(path, Optional.of(now.id()), now.revision(), Optional.empty())),
                List.of(new Change.Put(path, Optional.of(now.id()), now.revision(), image, then.attributes())));
        process.run(() -> process.read(() -> {
            Optional<Bytes> inline = read(process, image).filter(_ -> image.inlineBytes() > 0);
            if (image.inlineBytes() > 0 && inline.isEmpty()) {
                return;
            }
            CompletableFuture<Void> stored = inline.isPresent()
                    ? CompletableFuture.completedFuture(null)
                    : process.replica()
                            .lease(image.digest(), () -> process.transfer().makeDurable(image));
            var _ = stored.thenRun(() -> {
                oracle.changedBy(machine);
                // The outcome is lost if the node dies, although the rewind may take effect.
                discarded.or(oracle.transactionsIn(((Content.File) now.content()).digest()));
                simulation.tell(machine, "rewinds to", mark.logIndex());
                rewoundTo = Optional.of(image.digest());
                var _ = process.replica()
                        .propose(List.of(name), put, inline, "")
                        .thenAccept(outcome -> {
                            if (outcome.filter(Outcome.Accepted.class::isInstance)
                                    .isEmpty()) {
                                rewoundTo = Optional.empty();
                            }
                        });
            });
        }));
    }

    /// Returns whether a transaction on this state has not seen the latest rewind. The two are then simultaneous
    /// changes, even if the same server has made both.
    boolean racesWithRewind(byte[] state) {
        boolean isRace = rewoundTo
                .filter(image -> !image.equals(Digest.of(Bytes.wrap(state))))
                .isPresent();
        rewoundTo = Optional.empty();
        return isRace;
    }

    private static Optional<Bytes> read(SimulatedProcess process, Content.File image) {
        try (OpenContent open = process.contents().open(image.digest(), ContentCheck.ALL_BYTES)) {
            return open == null ? Optional.empty() : Optional.of(open.first(image.sizeBytes()));
        } catch (IOException unreadable) {
            return Optional.empty();
        }
    }

    // --- the ignored database ---

    void confirmedInIgnored(SimulatedMachine machine, int transaction) {
        ignored.computeIfAbsent(machine.number(), _ -> new BitSet()).set(transaction);
    }

    void judge(SimulatedMachine machine) {
        BitSet found = oracle.transactionsIn(oracle.found(machine, IGNORED));
        ignored.forEach((number, own) -> {
            BitSet lost = (BitSet) own.clone();
            lost.andNot(found);
            if (number == machine.number() ? !lost.isEmpty() : own.intersects(found)) {
                oracle.violation(
                        machine, "has " + found + " in its ignored database, and node " + number + " wrote " + own);
            }
        });
        marks.forEach(mark -> NAMES.forEach(name -> deliveredAt(machine, mark, name)));
    }
}
