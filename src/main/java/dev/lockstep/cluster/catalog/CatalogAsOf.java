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
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The tree as it was at an earlier log index, or as it would be without the later changes of one node.
///
/// The earlier entries are read from the journal, and heap usage does not depend on their number. An instance is
/// valid only as long as the view and the temporary storage (`scope`) that were passed to the constructor.
public final class CatalogAsOf {
    /// The maximum number of entries that are held in memory while a directory of the earlier tree is listed.
    private static final int CHILDREN_PART = 1_000;

    private final Catalog.View now;
    private final long since;
    private final boolean isThinned;
    private final OldPermissions permissions;

    /// The entries that changed after the log index `since`. Each entry id maps to the position of the journal
    /// record that describes the first of those changes.
    private final SpillingMap<EntryId, Revision> undone;

    /// The former names of the entries in `undone`, encoded as [Keys#CHILD] keys.
    private final SpillingMap<Bytes, EntryId> names;

    private final SpillingSet<EntryId> disputed;

    /// See [Catalog.View#before].
    CatalogAsOf(
            Catalog.View now, long since, @Nullable NodeId node, Predicate<JournalLine> only, Workspace.Scope scope) {
        this.now = now;
        this.since = since;
        this.permissions = new OldPermissions(now);
        this.isThinned = since < now.journalSince();
        this.undone = scope.map(Codec.ENTRY, Codec.REVISION);
        this.names = scope.map(Codec.BYTES, Codec.ENTRY);
        this.disputed = scope.set(Codec.ENTRY);
        if (node == null) {
            forEachChange((position, line) -> {
                if (only.test(line)) {
                    undoIfFirst(position, line);
                }
            });
        } else {
            undoChangesOf(node, only, scope.map(Codec.ENTRY, Codec.REVISION));
        }
    }

    /// Returns a view of the earlier tree. Only the entries are reconstructed: the view still reports the current
    /// totals and the current history.
    public Catalog.View view() {
        return new Catalog.View(new Undone(UnaryOperator.identity()), now.summary()).cached();
    }

    /// Like [#view()], but the caller can replace the content of each entry that has changed since.
    ///
    /// @param replacement must not change the id, the parent or the name, and must be repeatable
    public Catalog.View view(UnaryOperator<Entry> replacement) {
        UnaryOperator<Bytes> encoded = stored -> {
            Entry entry = RecordCodec.entry(stored);
            Entry shown = replacement.apply(entry);
            return shown.equals(entry) ? stored : RecordCodec.encode(shown);
        };
        return new Catalog.View(new Undone(encoded), now.summary()).cached();
    }

    /// Returns the earlier log index.
    public long logIndex() {
        return since;
    }

    /// Returns the entries that changed after the earlier log index, sorted by id. Each entry id is paired with
    /// the position of the journal record that describes the first of those changes.
    public Cursor<Map.Entry<EntryId, Revision>> changed() {
        return undone.cursor(null);
    }

    /// Returns the entries that are not reverted because another node has changed them too. This applies only if
    /// the changes of a single node are being undone, and the other node's change came later.
    public Cursor<EntryId> disputed() {
        return disputed.cursor();
    }

    /// Returns whether the reconstructed tree shows a version of the file that is newer than the requested log
    /// index. This happens if the file was saved so often that the journal has discarded the record of the
    /// correct version.
    public boolean hasLaterVersion(Entry earlier) {
        return isThinned && earlier.revision().logIndex() > since;
    }

    /// Returns whether the reconstructed tree may be missing a file at the path. This happens if the file was
    /// replaced so often that the journal has discarded its records.
    public boolean mayLackFileAt(RelativePath path) {
        return isThinned && new FrequentSaves(now.records()).isOftenReplaced(path);
    }

    // --- choosing the journal records to undo ---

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

    /// Returns whether the journal has discarded the record of a short-lived file's creation. Without this check,
    /// the file would appear to have existed at every earlier point in time.
    private boolean hasLostItsCreation(Entry earlier) {
        return hasLaterVersion(earlier)
                && !earlier.content().isDirectory()
                && (new FrequentSaves(now.records()).isOftenReplaced(earlier.id())
                        || new HistoryReader(now.records()).isCreatedAfter(earlier.id(), since));
    }

    /// @param deletedDirectories an empty map that this method uses as temporary storage
    private void undoChangesOf(
            NodeId node, Predicate<JournalLine> only, SpillingMap<EntryId, Revision> deletedDirectories) {
        forEachChange((position, line) -> {
            EntryId id = line.entry().id();
            boolean isOwn = line.by().node().equals(node);
            if (!isOwn || !only.test(line)) {
                // Programs such as tar set the attributes in a second step, which belongs to the same change.
                if (!(isOwn && line.what() == JournalLine.What.ATTRIBUTES) && undone.remove(id) != null) {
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

    /// Registers the former name of an entry, and restores the entry's deleted parent directories. For example,
    /// the selected node deletes `d/f`, and another node then deletes `d`. Restoring `d/f` then requires `d`.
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

    /// Returns the encoded entry as it was before the change that a journal record describes. Returns null if
    /// that change created the entry.
    private @Nullable Bytes before(Revision line) {
        Bytes stored = now.records().get(Keys.journal(line.logIndex(), line.position()));
        if (stored == null) {
            throw new IllegalStateException("a record is missing from the journal");
        }
        return Journal.before(stored).map(permissions::completed).orElse(null);
    }

    /// A view of the catalog's records in which each changed entry has its earlier state and name.
    private final class Undone implements OrderedStore.Records {
        private final UnaryOperator<Bytes> replacement;

        Undone(UnaryOperator<Bytes> replacement) {
            this.replacement = replacement;
        }

        @Override
        public @Nullable Bytes get(Bytes key) {
            return switch (key.at(0)) {
                case Keys.ENTRY -> {
                    Revision line = undone.get(Keys.id(key));
                    yield line == null
                            ? now.records().get(key)
                            : Optional.ofNullable(before(line)).map(replacement).orElse(null);
                }
                case Keys.CHILD -> child(key);
                // A `LATEST` record describes the current revision, so it is hidden for an entry that is shown in
                // an earlier state.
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
            // Most directories are small, so start with a small page and let the pages grow.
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

    /// A view of the catalog in which directory listings omit every entry that has to be reverted.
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
