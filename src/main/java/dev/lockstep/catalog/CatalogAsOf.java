package dev.lockstep.catalog;

import dev.lockstep.model.Bytes;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.FirstInOrder;
import dev.lockstep.model.Name;
import dev.lockstep.model.NodeId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The tree without its latest changes, or without those of one node. Takes about 60 bytes of memory for each line
/// of the journal since then, and reads the previous entries from the journal. Valid as long as the view that it
/// was made from.
public final class CatalogAsOf {
    /// The earlier children of a directory that a listing has in memory at a time.
    static final int CHILDREN_PART = 20_000;

    private final StoreView now;
    private final Lines lines;
    /// The first undone line of each entry, by entry.
    private final Pairs undone;
    /// The lines that have the previous state of a child of a directory, by directory, and by directory and name.
    private final Pairs byParent;

    private final Pairs byName;
    private final Pairs disputed = new Pairs(0);

    private CatalogAsOf(StoreView now, long since, @Nullable NodeId node) {
        this.now = now;
        int count = now.journalLines(since, Integer.MAX_VALUE);
        this.lines = new Lines(now.records(), since, node, count);
        this.undone = new Pairs(count);
        this.byParent = new Pairs(count);
        this.byName = new Pairs(count);
        if (node == null) {
            lines.byEntry.forEachGroup((entry, from, _) -> undone.add(entry, lines.byEntry.second(from)));
        } else {
            lines.byEntry.forEachGroup(this::undoOne);
            undoDeletedParents();
        }
        undone.sort();
        undone.forEachGroup((entry, from, _) -> {
            int line = undone.second(from);
            if (lines.parents[line] >= 0) {
                byParent.add(lines.parents[line], line);
                byName.add(lines.names[line], line);
            }
        });
        byParent.sort();
        byName.sort();
    }

    /// @param since at least [Catalog.View#journalSince]
    /// @param node whose changes to undo; null for all nodes. Its changes stay if another node changed the same
    ///     entry after them
    static CatalogAsOf of(StoreView now, long since, @Nullable NodeId node) {
        return new CatalogAsOf(now, since, node);
    }

    /// The tree. The totals and the history are those of today.
    public Catalog.View view() {
        return new StoreView(new Undone(), now.summary());
    }

    /// The entries with an undone change, in the order of their ids.
    public long[] changed() {
        return undone.firsts();
    }

    /// The log index of the first undone change of an entry from [#changed].
    public long changedAt(EntryId entry) {
        return lines.logIndexes[undone.find(entry.value())];
    }

    /// The entries that keep the changes of the node, because another node changed them later.
    public long[] disputed() {
        return disputed.firsts();
    }

    // --- choosing lines ---

    private void undoOne(long entry, int from, int to) {
        int first = from;
        while (first < to && !lines.isOfNode(lines.byEntry.second(first))) {
            first++;
        }
        boolean isDisputed = false;
        for (int i = first; i < to; i++) {
            isDisputed |= !lines.isOfNode(lines.byEntry.second(i));
        }
        if (first < to) {
            (isDisputed ? disputed : undone).add(entry, lines.byEntry.second(first));
        }
    }

    /// Another node may have deleted a directory after the node had deleted a file in it. The file needs it.
    private void undoDeletedParents() {
        int known;
        do {
            undone.sort();
            known = undone.size();
            SortedSet<Long> missing = new TreeSet<>();
            for (int i = 0; i < known; i++) {
                long parent = lines.parents[undone.second(i)];
                boolean isMissing = parent > 0 && undone.find(parent) < 0 && now.entry(new EntryId(parent)) == null;
                if (isMissing && lines.byEntry.lastOf(parent) >= 0) {
                    missing.add(parent);
                }
            }
            missing.forEach(parent -> undone.add(parent, lines.byEntry.second(lines.byEntry.lastOf(parent))));
        } while (undone.size() > known);
    }

    // --- reading ---

    /// The stored entry before a line; null for a new one.
    private @Nullable Bytes before(int line) {
        Bytes stored = now.records().get(Keys.journal(lines.logIndexes[line], lines.numbers[line]));
        if (stored == null) {
            throw new IllegalStateException("the journal has lost a line");
        }
        return Journal.before(stored).orElse(null);
    }

    /// The stored records, with the undone entries and their names as they were.
    private final class Undone implements OrderedStore.Records {
        @Override
        public @Nullable Bytes get(Bytes key) {
            return switch (key.at(0)) {
                case Keys.ENTRY -> {
                    int line = undone.find(Keys.id(key).value());
                    yield line < 0 ? now.records().get(key) : before(line);
                }
                case Keys.CHILD -> child(key);
                // The signature of an entry's current state.
                case Keys.LATEST ->
                    undone.find(Keys.id(key).value()) < 0 ? now.records().get(key) : null;
                default -> now.records().get(key);
            };
        }

        private @Nullable Bytes child(Bytes key) {
            Bytes id = now.records().get(key);
            if (id != null && undone.find(Keys.id(id).value()) < 0) {
                return id;
            }
            CatalogName catalogName = Keys.catalogName(key);
            long hash = hash(catalogName);
            for (int i = byName.firstOf(hash); i < byName.size() && byName.first(i) == hash; i++) {
                Entry entry = RecordCodec.entry(required(before(byName.second(i))));
                if (CatalogName.of(entry).equals(catalogName)) {
                    return Keys.value(entry.id());
                }
            }
            return null;
        }

        @Override
        public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
            if (from.at(0) != Keys.CHILD || from.size() < 1 + Long.BYTES) {
                now.records().scan(from, to, visitor);
                return;
            }
            long parent = from.buffer().getLong(1);
            boolean[] continues = {true};
            Bytes start = from;
            while (continues[0] && start.compareTo(to) < 0) {
                List<Map.Entry<Bytes, Bytes>> part = earlierChildren(parent, start, to);
                Bytes end = part.size() > CHILDREN_PART ? part.getLast().getKey() : to;
                Overlay then = new Overlay(new Unchanged());
                part.forEach(child -> then.put(child.getKey(), child.getValue()));
                then.scan(start, end, (key, id) -> {
                    continues[0] = visitor.visit(key, id);
                    return continues[0];
                });
                start = end;
            }
        }

        /// The first records in the range of children that have an undone change; one more than a part has.
        private List<Map.Entry<Bytes, Bytes>> earlierChildren(long parent, Bytes from, Bytes to) {
            FirstInOrder<Map.Entry<Bytes, Bytes>> first =
                    new FirstInOrder<>(Map.Entry.<Bytes, Bytes>comparingByKey(), CHILDREN_PART + 1);
            for (int i = byParent.firstOf(parent); i < byParent.size() && byParent.first(i) == parent; i++) {
                Entry entry = RecordCodec.entry(required(before(byParent.second(i))));
                Bytes key = Keys.child(CatalogName.of(entry));
                if (key.compareTo(from) >= 0 && key.compareTo(to) < 0) {
                    first.add(Map.entry(key, Keys.value(entry.id())));
                }
            }
            return first.toList();
        }
    }

    /// The children that have no undone change.
    private final class Unchanged implements OrderedStore.Records {
        @Override
        public @Nullable Bytes get(Bytes key) {
            return now.records().get(key);
        }

        @Override
        public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
            now.records().scan(from, to, (key, id) -> undone.find(Keys.id(id).value()) >= 0 || visitor.visit(key, id));
        }
    }

    private static Bytes required(@Nullable Bytes before) {
        if (before == null) {
            throw new IllegalStateException("a new entry has no previous state");
        }
        return before;
    }

    private static long hash(CatalogName catalogName) {
        return hash(catalogName.parent(), catalogName.name());
    }

    private static long hash(EntryId parent, Name name) {
        return (parent.value() * 31 + name.hashCode()) & Pairs.FIRST_MAX;
    }

    /// All lines of the journal after a log index.
    private static final class Lines {
        private final Pairs byEntry;
        private final long[] logIndexes;
        private final int[] numbers;
        /// The directory before the change; -1 for a new entry.
        private final long[] parents;

        private final long[] names;
        private final boolean[] isOfNode;
        private int count;

        private Lines(OrderedStore.Records records, long since, @Nullable NodeId node, int countMax) {
            byEntry = new Pairs(countMax);
            logIndexes = new long[countMax];
            numbers = new int[countMax];
            parents = new long[countMax];
            names = new long[countMax];
            isOfNode = new boolean[countMax];
            records.scan(Keys.journal(since + 1, 0), Keys.after(Keys.JOURNAL), (key, stored) -> {
                JournalLine line = Journal.line(Keys.journalIndex(key), stored);
                if (!line.what().isLoser()) {
                    add(line, node);
                }
                return true;
            });
            byEntry.sort();
        }

        private void add(JournalLine line, @Nullable NodeId node) {

            boolean isSameCommit = count > 0 && logIndexes[count - 1] == line.logIndex();
            Optional<Entry> before = line.before();
            logIndexes[count] = line.logIndex();
            numbers[count] = isSameCommit ? numbers[count - 1] + 1 : 0;
            parents[count] = before.map(entry -> entry.parent().value()).orElse(-1L);
            names[count] =
                    before.map(entry -> hash(entry.parent(), entry.name())).orElse(-1L);
            isOfNode[count] = line.by().node().equals(node);
            byEntry.add(line.entry().id().value(), count);
            count++;
        }

        private boolean isOfNode(int line) {
            return isOfNode[line];
        }
    }

    /// Pairs of a number and a line, sorted by both. Each takes eight bytes.
    private static final class Pairs {
        private static final int SECOND_BITS = 24;
        private static final long FIRST_MAX = Long.MAX_VALUE >> SECOND_BITS;

        private long[] pairs;
        private int size;

        Pairs(int expected) {
            pairs = new long[Math.max(1, expected)];
        }

        /// Visits the pairs with the same first number.
        private interface PairVisitor {
            /// @param to exclusive
            void visit(long first, int from, int to);
        }

        void add(long first, int second) {
            if (first > FIRST_MAX || second >= 1 << SECOND_BITS) {
                throw new IllegalStateException("too many changes to go back");
            }
            pairs = size == pairs.length ? Arrays.copyOf(pairs, size * 2) : pairs;
            pairs[size++] = first << SECOND_BITS | second;
        }

        void sort() {
            Arrays.sort(pairs, 0, size);
        }

        int size() {
            return size;
        }

        long first(int at) {
            return pairs[at] >> SECOND_BITS;
        }

        int second(int at) {
            return (int) (pairs[at] & ((1 << SECOND_BITS) - 1));
        }

        /// The position of the first pair that has at least this first number.
        int firstOf(long first) {
            int found = Arrays.binarySearch(pairs, 0, size, first << SECOND_BITS);
            return found < 0 ? -found - 1 : found;
        }

        /// @return the position of the last pair with this first number; -1 if there is none
        int lastOf(long first) {
            int last = firstOf(first + 1) - 1;
            return last >= 0 && first(last) == first ? last : -1;
        }

        /// @return the second number of the first pair; -1 if there is none
        int find(long first) {
            int at = firstOf(first);
            return at < size && first(at) == first ? second(at) : -1;
        }

        long[] firsts() {
            return Arrays.stream(pairs, 0, size)
                    .map(pair -> pair >> SECOND_BITS)
                    .toArray();
        }

        void forEachGroup(PairVisitor visitor) {
            int from = 0;
            while (from < size) {
                int to = from + 1;
                while (to < size && first(to) == first(from)) {
                    to++;
                }
                visitor.visit(first(from), from, to);
                from = to;
            }
        }
    }
}
