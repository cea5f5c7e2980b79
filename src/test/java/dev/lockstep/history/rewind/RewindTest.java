package dev.lockstep.history.rewind;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.CatalogAsOf;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.RandomProposals;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.effort.Effort;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Applies random conflicting changes from several nodes, rewinds to a random log index, and then undoes the
/// rewind.
final class RewindTest {
    private static final NodeId REWINDER = new NodeId("rewinder");
    private static final List<NodeId> NODES = List.of(new NodeId("node1"), new NodeId("node2"), new NodeId("node3"));
    private static final int SEEDS = Integer.getInteger("lockstep.rewinds", Effort.of(20, 40, 1000));
    private static final int FIRST = Integer.getInteger("lockstep.firstRewind", 0);

    private record State(Content content, Attributes attributes) {}

    /// Simulates a cluster with a single catalog, which applies each proposal immediately.
    private static final class Cluster {
        private final Random random;
        private final RandomProposals proposals;
        private final Catalog catalog = new Catalog(new MemoryStore());
        private final Map<NodeId, Long> operations = new HashMap<>();

        private Cluster(long seed) {
            random = new Random(seed);
            proposals = new RandomProposals(random);
        }

        private Applied apply(Proposal proposal) {
            return catalog.apply(catalog.appliedIndex() + 1, Commands.encode(new Command.Propose(proposal)));
        }

        private OperationId next(NodeId node) {
            return new OperationId(node, 1, operations.merge(node, 1L, Long::sum));
        }

        private void write(NodeId node, int file, String text) {
            Optional<Entry> before = catalog.read(view -> view.find(path(file)));
            Change put = new Change.Put(
                    new EntryPath(List.of(), path(file).name()),
                    before.map(Entry::id),
                    before.map(Entry::revision).orElse(Revision.NONE),
                    content(text),
                    new Attributes(0644, 0));
            apply(new Proposal(next(node), List.of(put), List.of()));
        }

        private Map<RelativePath, State> tree() {
            return catalog.read(RewindTest::tree);
        }

        private void change(int times) {
            for (int i = 0; i < times; i++) {
                apply(catalog.read(proposals::next));
            }
        }

        /// @param othersEvery the average number of rewind changes between two concurrent changes by other
        ///     nodes; 0 for no concurrent changes
        private List<RewindResult.Left> rewind(long to, int othersEvery) {
            return rewind(to, null, othersEvery);
        }

        private List<RewindResult.Left> rewind(long to, @Nullable NodeId node, int othersEvery) {
            return catalog.walk(planned -> {
                CatalogAsOf past = planned.before(to, node, MemoryIndexStore.scope());
                Workspace.Scope scope = MemoryIndexStore.scope();
                SpillingSet<EntryId> entries = scope.set(Codec.ENTRY);
                SpillingSet<EntryId> files = scope.set(Codec.ENTRY);
                past.changed()
                        .forEachRemaining(
                                one -> (Rewind.isDeletedFile(one.getKey(), past.view(), planned) ? files : entries)
                                        .add(one.getKey()));
                Rewind rewind = new Rewind(past.view(), planned, entries, files);
                int steps = 0;
                while (true) {
                    List<Rewind.Reversal> next = catalog.walk(now -> rewind.next(now, 1 + random.nextInt(20)));
                    if (next.isEmpty()) {
                        catalog.walk(now -> {
                            rewind.leaveRest(now);
                            return true;
                        });
                        return rewind.left();
                    }
                    for (Rewind.Reversal step : next) {
                        if (othersEvery > 0 && random.nextInt(othersEvery) == 0 && steps < 300) {
                            change(1);
                        }
                        propose(rewind, step);
                        assertThat(++steps).as("%s", step).isLessThan(5_000);
                    }
                }
            });
        }

        private void propose(Rewind rewind, Rewind.Reversal step) {
            Change change = step.change();
            Outcome outcome = apply(new Proposal(next(REWINDER), List.of(change), List.of()))
                    .outcomes()
                    .getFirst();
            if (outcome instanceof Outcome.Accepted) {
                rewind.accepted(step);
            } else {
                rewind.again();
            }
        }
    }

    private static Map<RelativePath, State> tree(Catalog.View view) {
        Map<RelativePath, State> tree = new TreeMap<>();
        view.forEachEntry(entry -> {
            RelativePath path = view.path(entry.id());
            tree.put(path == null ? RelativePath.ROOT : path, new State(entry.content(), entry.attributes()));
        });
        return tree;
    }

    @Test
    void rewindRestoresTheEarlierTreeAndCanBeUndone() {
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            Cluster cluster = new Cluster(seed);
            long to = cluster.random.nextLong(60);
            cluster.change((int) to);
            Map<RelativePath, State> then = cluster.tree();
            cluster.change(60 - (int) to);
            Map<RelativePath, State> before = cluster.tree();

            assertThat(cluster.rewind(to, 0)).as("seed %s", seed).isEmpty();
            assertThat(cluster.tree()).as("seed %s", seed).isEqualTo(then);
            assertThat(cluster.rewind(60, 0)).as("undo of seed %s", seed).isEmpty();
            assertThat(cluster.tree()).as("undo of seed %s", seed).isEqualTo(before);
        }
    }

    @Test
    void rewindCommandDoesNotOverwriteConcurrentFileChanges() {
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            Cluster cluster = new Cluster(seed);
            cluster.change(60);
            long before = cluster.catalog.appliedIndex();
            long to = cluster.random.nextLong(61);
            try {
                cluster.rewind(to, 4);
            } catch (AssertionError e) {
                throw new AssertionError("seed " + seed, e);
            }

            Map<EntryId, Entry> planned = cluster.catalog.read(view ->
                    entries(view.before(before, null, MemoryIndexStore.scope()).view()));
            Map<EntryId, Entry> then = cluster.catalog.read(view ->
                    entries(view.before(to, null, MemoryIndexStore.scope()).view()));
            Set<EntryId> changed = new HashSet<>();
            for (JournalLine line : cluster.catalog.<List<JournalLine>>read(view -> view.journal(before, 100_000))) {
                EntryId id = line.entry().id();
                if (line.by().node().equals(REWINDER)) {
                    assertThat(changed).as("seed %s, %s", seed, line).doesNotContain(id);
                } else if (line.after()
                        .filter(now -> isSame(now, planned.get(id)) || isSame(now, then.get(id)))
                        .isPresent()) {
                    changed.remove(id);
                } else if (line.what() != JournalLine.What.ATTRIBUTES) {
                    changed.add(id);
                }
            }
        }
    }

    /// The changes of the selected node are reverted, unless another node has changed the same file later.
    @Test
    void rewindCommandRevertsOnlyEditsMadeOnTheSelectedNode() {
        Cluster cluster = new Cluster(1);
        for (int file = 0; file < 1_000; file++) {
            cluster.write(NODES.getFirst(), file, "first");
        }
        long since = cluster.catalog.appliedIndex();
        Map<Integer, List<String>> edits = new TreeMap<>();
        for (int edit = 0; edit < 2_000; edit++) {
            int file = cluster.random.nextInt(1_000);
            NodeId node = NODES.get(cluster.random.nextInt(3));
            cluster.write(node, file, node + " " + edit);
            edits.computeIfAbsent(file, _ -> new ArrayList<>(List.of("first"))).add(node + " " + edit);
        }

        assertThat(cluster.rewind(since, NODES.get(1), 0)).isEmpty();

        Map<RelativePath, State> tree = cluster.tree();
        int undone = 0;
        for (Map.Entry<Integer, List<String>> file : edits.entrySet()) {
            List<String> texts = file.getValue();
            int first = texts.size();
            while (texts.get(first - 1).startsWith("node2")) {
                first--;
            }
            boolean isDisputed = texts.subList(0, first).stream().anyMatch(text -> text.startsWith("node2"));
            String expected = isDisputed ? texts.getLast() : texts.get(first - 1);
            undone += expected.equals(texts.getLast()) ? 0 : 1;
            assertThat(Objects.requireNonNull(tree.get(path(file.getKey()))).content())
                    .as("%s", texts)
                    .isEqualTo(content(expected));
        }
        assertThat(undone).isBetween(100, 700);
    }

    private static RelativePath path(int file) {
        return RelativePath.of("file" + file);
    }

    private static Content content(String text) {
        return new Content.File(Digest.of(Bytes.utf8(text)), text.length());
    }

    private static boolean isSame(Entry now, @Nullable Entry planned) {
        return planned != null
                && now.parent().equals(planned.parent())
                && now.name().equals(planned.name())
                && now.content().equals(planned.content());
    }

    private static Map<EntryId, Entry> entries(Catalog.View view) {
        Map<EntryId, Entry> entries = new HashMap<>();
        Deque<EntryId> directories = new ArrayDeque<>(List.of(EntryId.ROOT));
        while (!directories.isEmpty()) {
            view.forEachChild(directories.pop(), entry -> {
                entries.put(entry.id(), entry);
                if (entry.content().isDirectory()) {
                    directories.push(entry.id());
                }
            });
        }
        return entries;
    }
}
