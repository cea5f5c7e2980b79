package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.Changes.Answer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A client of the change feed that reconstructs the directory tree from the changes alone. The client queries
/// the nodes in random order. From time to time the client is killed, and then resumes from its last saved state.
/// The requests do not affect the nodes, so a seed produces the same run with and without this client.
final class SimulatedFeedClient {
    private static final Duration[] PAUSES_MAX = {Duration.ofMillis(3), Duration.ofMillis(100), Duration.ofSeconds(5)};
    private static final int LIMIT_MAX = 8;
    private static final int REQUESTS_MAX = 100_000;

    private final Simulation simulation;
    private final RandomGenerator random;
    /// All journal records in log order. Each record comes from the first node that applied its commit.
    private final List<JournalLine> written = new ArrayList<>();

    private Start start = new Start(0, Map.of(), new ArrayList<>());
    /// The log index up to which this client has received all changes.
    private long index;
    private Saved saved = new Saved(start, 0, 0);

    /// The catalog's entries at a log index, and the changes that the client has received since that index.
    private record Start(long index, Map<EntryId, Entry> entries, List<JournalLine> lines) {}

    private record Saved(Start start, int lines, long index) {}

    SimulatedFeedClient(Simulation simulation, RandomGenerator random) {
        this.simulation = simulation;
        this.random = random;
    }

    /// Called once for each commit, as soon as any node has applied the commit.
    void committed(Catalog catalog, long logIndex) {
        catalog.<List<JournalLine>>read(view -> view.journal(logIndex - 1, 1)).stream()
                .filter(line -> !line.what().isLoser())
                .forEach(written::add);
    }

    /// Sends requests at random intervals until the given time.
    void follow(long untilNanos) {
        long pauseNanos = random.nextLong(PAUSES_MAX[random.nextInt(PAUSES_MAX.length)].toNanos());
        long nextNanos = simulation.time().nowNanos() + pauseNanos;
        if (nextNanos < untilNanos) {
            simulation.time().at(nextNanos, () -> {
                askAny(random.nextBoolean());
                killOrSave();
                follow(untilNanos);
            });
        }
    }

    private void killOrSave() {
        switch (random.nextInt(16)) {
            case 0 -> {
                start = saved.start();
                start.lines().subList(saved.lines(), start.lines().size()).clear();
                index = saved.index();
            }
            case 1, 2 -> saved = new Saved(start, start.lines().size(), index);
            default -> {}
        }
    }

    private void askAny(boolean isAgreed) {
        List<SimulatedMachine> machines = simulation.machines();
        SimulatedMachine machine = machines.get(random.nextInt(machines.size()));
        SimulatedProcess process = machine.process();
        // Skip a node that is behind the client's log index. In production, such a node would ask the leader.
        if (!machine.isWitness()
                && process != null
                && process.isAlive()
                && process.catalog().appliedIndex() >= index) {
            ask(process, isAgreed);
        }
    }

    private void ask(SimulatedProcess process, boolean isAgreed) {
        int limit = 1 + random.nextInt(LIMIT_MAX);
        switch (process.answer(new Changes.Question(index, (_, _) -> true, isAgreed, limit, Duration.ZERO))) {
            case Answer.ChangeBatch(long last, List<Changes.AgreedChange> changes) -> {
                changes.forEach(change -> take(process, change));
                index = last;
            }
            case Answer.Unknown _ -> startOver(process.catalog());
            case Answer.NoQuorum() -> throw new IllegalStateException("a node that has the index asks no other one");
        }
    }

    private void take(SimulatedProcess process, Changes.AgreedChange change) {
        start.lines().add(change.line());
        Entry entry = change.line().entry();
        boolean isCurrent = change.line().after().isPresent()
                && entry.equals(process.catalog().<@Nullable Entry>read(view -> view.entry(entry.id())));
        if (change.isPlaced()
                && isCurrent
                && entry.content() instanceof Content.File file
                && !simulation.ledger().wasInFolder(process.machine(), file.digest())) {
            simulation.violation("node " + process.machine().number() + " reports as placed: " + change.line());
        }
    }

    private void startOver(Catalog catalog) {
        start = catalog.read(view -> new Start(view.appliedIndex(), entries(view), new ArrayList<>()));
        index = start.index();
    }

    private static Map<EntryId, Entry> entries(Catalog.View view) {
        Map<EntryId, Entry> entries = new TreeMap<>();
        view.forEachEntry(entry -> entries.put(entry.id(), entry));
        return entries;
    }

    /// Reads the remaining changes and checks the result. The cluster must be idle, and all nodes must be
    /// running.
    void judge() {
        long last = simulation.log().size();
        for (int requests = 0; index < last; requests++) {
            if (requests == REQUESTS_MAX) {
                simulation.violation("a follower gets no further than " + index + " of " + last);
                return;
            }
            askAny(true);
        }
        List<JournalLine> expected =
                written.stream().filter(line -> line.logIndex() > start.index()).toList();
        if (!start.lines().equals(expected)) {
            simulation.violation("a follower since " + start.index() + " got " + start.lines() + ", not " + expected);
        }
        Map<EntryId, Entry> tree = new TreeMap<>(start.entries());
        for (JournalLine line : start.lines()) {
            Entry before = line.after().isPresent()
                    ? tree.put(line.entry().id(), line.entry())
                    : tree.remove(line.entry().id());
            if (!line.before().equals(Optional.ofNullable(before))) {
                simulation.violation("a follower had " + before + " before " + line);
            }
        }
        SimulatedMachine any = simulation.machines().getFirst();
        if (!tree.equals(new Catalog(any.catalogStore()).<Map<EntryId, Entry>>read(SimulatedFeedClient::entries))) {
            simulation.violation("a follower has another tree than the catalog: " + tree);
        }
    }
}
