package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.order.OrderedDirectories;
import dev.lockstep.replication.scan.observed.FolderRules;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/// Looks up the catalog paths of entries, and the ordered directories that contain them. The results are cached
/// until a commit changes a name. Only the control loop uses this class.
public final class AgreedPaths {
    private static final int CACHED_BYTES_MAX = HeapBudget.DIRECTORY_CACHES.bytes() / 3;
    private static final int DIRECTORY_BYTES = 80;

    private final Catalog catalog;
    private final FolderStores stores;

    private final OrderedDirectories<EntryId> ordered;
    private final Map<EntryId, RelativePath> directories = new HashMap<>();
    private final Map<RelativePath, Boolean> existing = new HashMap<>();
    private int cachedBytes;
    private long logIndex = -1;
    private long nameChanges = -1;

    /// The committed version of the file `.lockstepordered`, if its content is in memory. The committed list of
    /// ordered directories applies even before that file is written to the folder.
    private Optional<OrderedDirectories.Listed> committed = Optional.empty();

    private Optional<Content> committedContent = Optional.empty();

    public AgreedPaths(FolderStores stores, FolderRules rules) {
        this.catalog = stores.catalog();
        this.stores = stores;
        this.ordered = new OrderedDirectories<>(new AgreedNames(catalog), () -> committed.orElseGet(rules::ordered));
    }

    private static final class AgreedNames implements OrderedDirectories.Names<EntryId> {
        private final Catalog catalog;

        AgreedNames(Catalog catalog) {
            this.catalog = catalog;
        }

        @Override
        public EntryId root() {
            return EntryId.ROOT;
        }

        @Override
        public Optional<OrderedDirectories.Child<EntryId>> child(EntryId directory, Name name) {
            return catalog.read(view -> Optional.ofNullable(view.child(directory, name)))
                    .map(entry -> new OrderedDirectories.Child<>(
                            entry.id(), entry.content().isDirectory()));
        }
    }

    private void update() {
        if (logIndex == catalog.appliedIndex() && cachedBytes < CACHED_BYTES_MAX) {
            return;
        }
        logIndex = catalog.appliedIndex();
        if (nameChanges != catalog.nameChanges() || cachedBytes >= CACHED_BYTES_MAX) {
            nameChanges = catalog.nameChanges();
            directories.clear();
            cachedBytes = 0;
            existing.clear();
            ordered.forget();
        }
        Optional<Content> list = catalog.read(
                        view -> Optional.ofNullable(view.child(EntryId.ROOT, OrderedDirectories.FILE)))
                .map(Entry::content);
        if (!list.equals(committedContent)) {
            committedContent = list;
            committed = list.map(content -> content instanceof Content.File file
                            ? stores.contents().inline().get(file.digest())
                            : null)
                    .map(OrderedDirectories.Listed::parse);
        }
    }

    /// Returns the path of an entry, or empty if its directory has been deleted in the meantime.
    public Optional<RelativePath> of(Entry entry) {
        update();
        return directory(entry.parent()).map(directory -> directory.child(entry.name()));
    }

    /// Returns the path of a directory, built on the cached path of its nearest known ancestor.
    private Optional<RelativePath> directory(EntryId id) {
        RelativePath known = id.equals(EntryId.ROOT) ? RelativePath.ROOT : directories.get(id);
        return known != null ? Optional.of(known) : catalog.read(view -> lookUp(view, id));
    }

    private Optional<RelativePath> lookUp(Catalog.View view, EntryId id) {
        Deque<Entry> unknown = new ArrayDeque<>();
        EntryId at = id;
        while (!at.equals(EntryId.ROOT) && !directories.containsKey(at)) {
            Entry entry = view.entry(at);
            if (entry == null) {
                return Optional.empty();
            }
            unknown.push(entry);
            at = entry.parent();
        }
        RelativePath path = directories.getOrDefault(at, RelativePath.ROOT);
        for (Entry entry : unknown) {
            path = path.child(entry.name());
            directories.put(entry.id(), path);
            cachedBytes += DIRECTORY_BYTES + path.ownHeapBytes();
        }
        return Optional.of(path);
    }

    /// Returns the ordered directory that contains the path. Returns empty if that directory was deleted from the
    /// catalog, because the files of a deleted directory can be removed in any order.
    public Optional<RelativePath> orderedAbove(RelativePath path) {
        update();
        return ordered.above(path)
                .filter(directory -> directory.isRoot()
                        || existing.computeIfAbsent(
                                directory,
                                _ -> catalog.read(view -> view.find(directory).isPresent())));
    }

    /// Returns a hash of the path of the ordered directory that contains the entry. [DeferredEntries] uses the
    /// hash as a key. Returns empty if the entry is a deleted directory, because no change waits for the removal
    /// of an empty directory.
    public OptionalInt orderedKey(EntryId id) {
        return orderedKey(id, catalog.entry(id));
    }

    /// @param entry the entry with this id; null if it was deleted
    public OptionalInt orderedKey(EntryId id, @Nullable Entry entry) {
        IndexRecord record = entry == null ? stores.index().main(id) : null;
        Optional<RelativePath> path = entry != null
                ? of(entry)
                : Optional.ofNullable(record)
                        .filter(one -> !one.content().isDirectory())
                        .map(stores.index()::path);
        return path.flatMap(this::orderedAbove)
                .map(directory -> OptionalInt.of(DeferredEntries.key(directory, entry != null && isLog(entry))))
                .orElse(OptionalInt.empty());
    }

    /// Returns whether the entry's current version was written in parts, see [Provenance#isWrittenInParts].
    public boolean isLog(Entry entry) {
        return catalog.read(view -> view.provenance(entry)).isWrittenInParts();
    }
}
