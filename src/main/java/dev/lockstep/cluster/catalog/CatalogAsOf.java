package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.cluster.catalog.store.Overlay;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The tree without its latest changes, or without those of one node. It reads the previous entries from the journal,
/// and its heap use does not depend on their number. Valid as long as the view and the scope that it was made from.
public final class CatalogAsOf {
    /// The earlier children of a directory that a listing has in memory at a time.
    private static final int CHILDREN_PART = 1_000;

    private final StoreView now;
    private final long since;
    private final boolean isThinned;

    /// The first undone line of each entry.
    private final SpillingMap<EntryId, Revision> undone;

    /// The earlier names of these entries, as keys of [Keys#CHILD].
    private final SpillingMap<Bytes, EntryId> names;

    private final SpillingSet<EntryId> disputed;

    /// See [Catalog.View#before].
    CatalogAsOf(StoreView now, long since, @Nullable NodeId node, Workspace.Scope scope) {
        this.now = now;
        this.since = since;
        this.isThinned = since < now.journalSince();
        this.undone = scope.map(Codec.ENTRY, Codec.REVISION);
        this.names = scope.map(Codec.BYTES, Codec.ENTRY);
        this.disputed = scope.set(Codec.ENTRY);
        if (node == null) {
            forEachChange(this::undoIfFirst);
        } else {
            undoChangesOf(node, scope.map(Codec.ENTRY, Codec.REVISION));
        }
    }

    /// The tree. The totals and the history are those of today.
    public Catalog.View view() {
        return new StoreView(new CachedEntries(new Undone()), now.summary());
    }

    /// The entries with an undone change, in the order of their ids, each with the first undone line.
    public Cursor<Map.Entry<EntryId, Revision>> changed() {
        return undone.cursor(null);
    }

    /// The entries that keep the changes of the node, because another node changed them later.
    public Cursor<EntryId> disputed() {
        return disputed.cursor();
    }

    /// Whether the tree has a later version of the file, because the right one was thinned out of the journal.
    public boolean hasLaterVersion(Entry earlier) {
        return isThinned && earlier.revision().logIndex() > since;
    }

    /// Whether the tree may lack a file at the path, because it was thinned out of the journal.
    public boolean mayLackFileAt(RelativePath path) {
        return isThinned && new FrequentSaves(now.records()).isOftenReplaced(path);
    }

    // --- choosing lines ---

    private void forEachChange(BiConsumer<Revision, JournalLine> action) {
        now.scanJournal(since, (position, line) -> {
            if (!line.what().isLoser()) {
                action.accept(position, line);
            }
            return true;
        });
    }

    private void undoIfFirst(Revision position, JournalLine line) {
        EntryId id = line.entry().id();
        if (undone.get(id) == null
                && line.before().filter(this::hasLostItsCreation).isEmpty()) {
            undone.put(id, position);
            line.before().ifPresent(this::addName);
        }
    }

    /// Whether the first lines of a short-lived file were thinned out. It would seem to have existed at any moment
    /// before.
    private boolean hasLostItsCreation(Entry earlier) {
        return hasLaterVersion(earlier)
                && !earlier.content().isDirectory()
                && new FrequentSaves(now.records()).isOftenReplaced(earlier.id());
    }

    /// @param deletedDirectories empty
    private void undoChangesOf(NodeId node, SpillingMap<EntryId, Revision> deletedDirectories) {
        forEachChange((position, line) -> {
            EntryId id = line.entry().id();
            if (!line.by().node().equals(node)) {
                if (undone.remove(id) != null) {
                    disputed.add(id);
                }
            } else if (undone.get(id) == null && !disputed.contains(id)) {
                undone.put(id, position);
            }
            if (line.after().isEmpty() && line.entry().content().isDirectory()) {
                deletedDirectories.put(id, position);
            }
        });
        changed().forEachRemaining(one -> addWithParents(one.getValue(), deletedDirectories));
    }

    /// Another node may have deleted a directory after the node had deleted a file in it. The file needs it.
    private void addWithParents(Revision line, SpillingMap<EntryId, Revision> deletedDirectories) {
        Bytes stored = before(line);
        while (stored != null) {
            Entry entry = RecordCodec.entry(stored);
            addName(entry);
            Revision deletion = undone.get(entry.parent()) == null ? deletedDirectories.get(entry.parent()) : null;
            if (deletion == null) {
                return;
            }
            undone.put(entry.parent(), deletion);
            stored = before(deletion);
        }
    }

    private void addName(Entry earlier) {
        names.put(Keys.child(CatalogName.of(earlier)), earlier.id());
    }

    // --- reading ---

    /// The stored entry before a line; null for a new one.
    private @Nullable Bytes before(Revision line) {
        Bytes stored = now.records().get(Keys.journal(line.logIndex(), line.position()));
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
                    Revision line = undone.get(Keys.id(key));
                    yield line == null ? now.records().get(key) : before(line);
                }
                case Keys.CHILD -> child(key);
                // The signature of an entry's current state.
                case Keys.LATEST ->
                    undone.get(Keys.id(key)) == null ? now.records().get(key) : null;
                default -> now.records().get(key);
            };
        }

        private @Nullable Bytes child(Bytes key) {
            Bytes id = now.records().get(key);
            if (id != null && undone.get(Keys.id(id)) == null) {
                return id;
            }
            EntryId earlier = names.get(key);
            return earlier == null ? null : Keys.value(earlier);
        }

        @Override
        public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
            if (from.at(0) != Keys.CHILD || from.size() < 1 + Long.BYTES) {
                now.records().scan(from, to, visitor);
                return;
            }
            boolean[] continues = {true};
            Bytes start = from;
            // Most directories are small, so the parts begin small.
            for (int limit = 8; continues[0] && start.compareTo(to) < 0; limit = Math.min(4 * limit, CHILDREN_PART)) {
                List<Map.Entry<Bytes, EntryId>> part = names.after(start, limit);
                Bytes end = part.size() == limit && part.getLast().getKey().compareTo(to) < 0
                        ? part.getLast().getKey()
                        : to;
                Overlay then = new Overlay(new Unchanged());
                EntryId first = names.get(start);
                if (first != null) {
                    then.put(start, Keys.value(first));
                }
                part.forEach(child -> then.put(child.getKey(), Keys.value(child.getValue())));
                then.scan(start, end, (key, id) -> {
                    continues[0] = visitor.visit(key, id);
                    return continues[0];
                });
                start = end;
            }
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
            now.records().scan(from, to, (key, id) -> undone.get(Keys.id(id)) != null || visitor.visit(key, id));
        }
    }
}
