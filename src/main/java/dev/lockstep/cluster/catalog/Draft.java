package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.records.ShortenedPath;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The working copy of the tree that [Rules] changes while a commit is being applied. It shows the stored entries
/// together with the changes that the commit has made so far. Only the thread that applies commits may use this class.
final class Draft {
    private static final Name FIRST_NAME = new Name(Bytes.wrap(new byte[] {1}));

    private final OrderedStore.Records stored;
    private final Summary before;
    private final DeletedDirectories deletedDirectories;
    private final Map<EntryId, Optional<Stored>> known = new HashMap<>();

    /// Caches [#directoryPath] until a directory is moved or removed.
    private final Map<EntryId, RelativePath> directoryPaths = new HashMap<>();

    /// The entries that [#write] has encoded.
    private final Map<EntryId, Bytes> written = new HashMap<>();

    private final Map<EntryId, Optional<Entry>> entries = new HashMap<>();
    private final NavigableMap<CatalogName, Optional<EntryId>> links = new TreeMap<>();
    /// For each change of `entries` and `links`, the action that takes it back.
    private final List<Runnable> undoings = new ArrayList<>();

    private final List<Applied.Superseded> superseded = new ArrayList<>();
    private final List<HistoryStep> steps = new ArrayList<>();
    private final List<EntryId> finished = new ArrayList<>();
    private Revision now = Revision.NONE;
    private Set<Change.Mark> marks = Set.of();
    private Optional<Revision> base = Optional.empty();
    private HistoryRecord.@Nullable Signature by;
    private EntryId nextId;
    /// 0 until the format has been read.
    private int format;

    private record Stored(Bytes bytes, Entry entry) {}

    Draft(OrderedStore.Records stored, Summary before) {
        this.stored = stored;
        this.before = before;
        deletedDirectories = new DeletedDirectories(stored);
        nextId = before.nextId();
    }

    /// Starts the next change of the commit. Until the next call, all modifications of the tree are recorded with
    /// the given revision and author (`signature`), and with the flags and the base revision of the change.
    void begin(Revision revision, HistoryRecord.Signature signature, Change change) {
        Optional<Change.Put> put = change.first() instanceof Change.Put first ? Optional.of(first) : Optional.empty();
        marks = put.map(Change.Put::marks).orElse(Set.of());
        base = put.map(Change.Put::base).filter(known -> !known.equals(Revision.NONE));
        now = revision;
        by = signature;
    }

    @Nullable
    Entry entry(EntryId id) {
        Optional<Entry> changed = entries.get(id);
        return changed != null ? changed.orElse(null) : storedEntry(id);
    }

    @Nullable
    Entry child(CatalogName catalogName) {
        Optional<EntryId> changed = links.get(catalogName);
        if (changed != null) {
            return changed.map(this::entry).orElse(null);
        }
        Bytes id = before.isNew(catalogName.parent()) ? null : stored.get(Keys.child(catalogName));
        return id == null ? null : entry(Keys.id(id));
    }

    RelativePath directoryPath(EntryId directory) {
        return directoryPath(directory, this::entry, directoryPaths);
    }

    boolean hasChildren(EntryId directory) {
        CatalogName first = new CatalogName(directory, FIRST_NAME);
        CatalogName end = new CatalogName(new EntryId(directory.value() + 1), FIRST_NAME);
        if (links.subMap(first, end).values().stream().anyMatch(Optional::isPresent)) {
            return true;
        }
        boolean[] found = {false};
        stored.scan(Keys.firstChild(directory), Keys.afterChildren(directory), (key, _) -> {
            found[0] = !links.containsKey(Keys.catalogName(key));
            return !found[0];
        });
        return found[0];
    }

    /// Returns the newest log format that any command has used, including the command that is being applied.
    int format() {
        if (format == 0) {
            format = new Catalog.View(stored, before).format();
        }
        return format;
    }

    /// Returns an entry id that has never been used.
    EntryId newId() {
        EntryId id = nextId;
        nextId = new EntryId(id.value() + 1);
        return id;
    }

    /// Creates or updates an entry, and frees the entry's previous name. No other entry may have the new name.
    void put(Entry entry) {
        Entry old = entry(entry.id());
        CatalogName name = CatalogName.of(entry);
        boolean isLinked = old != null && CatalogName.of(old).equals(name) && !links.containsKey(name);
        if (old != null && !isLinked) {
            detach(old);
        }
        if (old != null) {
            noteSuperseded(old, entry);
        }
        noteStep(old, entry, HistoryRecord.What.DELETED);
        set(entry, Optional.of(entry), old != null && !isLinked);
        if (!isLinked) {
            change(links, name, Optional.of(entry.id()));
        }
    }

    private void set(Entry entry, Optional<Entry> state, boolean hasLeftName) {
        change(entries, entry.id(), state);
        if (hasLeftName && entry.content().isDirectory()) {
            directoryPaths.clear();
        }
    }

    private <K, V> void change(Map<K, V> map, K key, V value) {
        V old = map.put(key, value);
        undoings.add(old == null ? () -> map.remove(key) : () -> map.put(key, old));
    }

    /// Frees the name of an entry. The entry has no name until [#put] is called for it.
    void detach(Entry entry) {
        CatalogName catalogName = CatalogName.of(entry);
        Entry resident =
                !links.containsKey(catalogName) && isStoredAs(entry.id(), catalogName) ? entry : child(catalogName);
        // A move of several entries may already have given this entry's old name to another entry. Do not free
        // the name then.
        if (resident != null && resident.id().equals(entry.id())) {
            change(links, catalogName, Optional.empty());
        }
    }

    private boolean isStoredAs(EntryId id, CatalogName name) {
        Entry old = storedEntry(id);
        return old != null && CatalogName.of(old).equals(name);
    }

    /// @param what `DELETED` or `RELEASED`, for the history
    void remove(Entry entry, HistoryRecord.What what) {
        detach(entry);
        noteSuperseded(entry, null);
        noteStep(entry, null, what);
        set(entry, Optional.empty(), true);
        if (entry.content().isDirectory() && format() >= CommandCodec.DELETED_DIRECTORIES) {
            deletedDirectories.add(entry);
        }
    }

    /// Returns the attributes that a directory has, or had when it was deleted.
    Attributes directoryAttributes(EntryId id) {
        Entry alive = entry(id);
        return alive != null && alive.content().isDirectory() ? alive.attributes() : deletedDirectories.attributes(id);
    }

    /// Adds a version to the history of a path, without adding an entry to the tree.
    ///
    /// @param version the version, as an entry with a new id
    /// @param what `DROPPED` or `UNDONE`
    void drop(Entry version, RelativePath path, HistoryRecord.What what) {
        if (what == HistoryRecord.What.DROPPED) {
            noteSuperseded(version, null);
        }
        steps.add(new HistoryStep(
                version.id(),
                what,
                now,
                Objects.requireNonNull(by),
                version,
                Optional.of(path),
                Optional.of(marks),
                base));
    }

    /// Records that the current content of the entry is complete rather than partly written.
    void finish(EntryId id) {
        finished.add(id);
    }

    /// Runs `attempt`, and rolls its changes back if it returns false.
    boolean attempt(BooleanSupplier attempt) {
        int undoingsBefore = undoings.size();
        int supersededBefore = superseded.size();
        int stepsBefore = steps.size();
        EntryId nextIdBefore = nextId;
        if (attempt.getAsBoolean()) {
            return true;
        }
        while (undoings.size() > undoingsBefore) {
            undoings.removeLast().run();
        }
        directoryPaths.clear();
        superseded.subList(supersededBefore, superseded.size()).clear();
        steps.subList(stepsBefore, steps.size()).clear();
        nextId = nextIdBefore;
        return false;
    }

    List<Applied.Superseded> superseded() {
        return superseded;
    }

    /// Returns the entries that the commit has written and that still exist.
    Map<EntryId, Entry> changed() {
        Map<EntryId, Entry> changed = HashMap.newHashMap(entries.size());
        entries.forEach((id, entry) -> entry.ifPresent(one -> changed.put(id, one)));
        return changed;
    }

    /// Computes [Applied#moved].
    Set<EntryId> moved() {
        return !changesNames()
                ? Set.of()
                : entries.values().stream()
                        .flatMap(Optional::stream)
                        .filter(entry -> {
                            Entry old = storedEntry(entry.id());
                            return old != null && !CatalogName.of(old).equals(CatalogName.of(entry));
                        })
                        .map(Entry::id)
                        .collect(Collectors.toSet());
    }

    /// Returns whether the commit has created, moved or removed an entry.
    boolean changesNames() {
        return !links.isEmpty();
    }

    /// Returns the ids for [Applied#touched].
    NavigableSet<EntryId> touched() {
        NavigableSet<EntryId> touched = new TreeSet<>();
        entries.forEach((id, now) -> {
            Entry old = storedEntry(id);
            if (now.isEmpty()
                    || old == null
                    || !now.get().changed().equals(old.changed())
                    || !now.get().equals(old)) {
                touched.add(id);
            }
        });
        return touched;
    }

    /// Adds all changes of the commit to the batch, including their history records.
    ///
    /// @param touched the current result of [#touched]
    /// @return the summary of the catalog after the commit
    Summary write(long logIndex, Set<EntryId> touched, OrderedStore.Batch batch, HistoryBounds bounds) {
        Tally tally = new Tally(before);
        for (EntryId id : touched) {
            Entry old = storedEntry(id);
            if (old != null) {
                tally.leaves(old);
            }
            Entry entry = entry(id);
            if (entry != null) {
                tally.enters(entry);
                batch.put(Keys.entry(id), written.computeIfAbsent(id, _ -> RecordCodec.encode(entry)));
            } else if (old != null) {
                batch.delete(Keys.entry(id));
            }
            boolean wasConflictCopy = old != null && old.isConflictCopy();
            if (entry != null && entry.isConflictCopy()) {
                batch.put(Keys.conflictCopy(id), Bytes.EMPTY);
            } else if (wasConflictCopy) {
                batch.delete(Keys.conflictCopy(id));
            }
        }
        for (Map.Entry<CatalogName, Optional<EntryId>> link : links.entrySet()) {
            Bytes key = Keys.child(link.getKey());
            link.getValue().ifPresentOrElse(id -> batch.put(key, Keys.value(id)), () -> batch.delete(key));
        }
        deletedDirectories.write(batch);
        long history = new History(stored, bounds, before).write(finished, steps, format(), batch);
        return tally.summary(logIndex, nextId, history, before.journal());
    }

    /// Returns the change of each touched entry, for the journal. Call this after [#write].
    List<Journal.Difference> differences(Set<EntryId> touched) {
        Map<EntryId, RelativePath> formerDirectories = new HashMap<>();
        Set<EntryId> released = steps.stream()
                .filter(step -> step.what() == HistoryRecord.What.RELEASED)
                .map(HistoryStep::entry)
                .collect(Collectors.toSet());
        List<Journal.Difference> differences = new ArrayList<>();
        for (EntryId id : touched) {
            Stored old = stored(id);
            Entry entry = entry(id);
            if (old == null && entry == null) {
                continue;
            }
            RelativePath from = old == null
                    ? null
                    : directoryPath(old.entry().parent(), this::storedEntry, formerDirectories)
                            .child(old.entry().name());
            RelativePath path =
                    entry == null ? from : directoryPath(entry.parent()).child(entry.name());
            differences.add(new Journal.Difference(
                    Journal.what(old == null ? null : old.entry(), entry, released.contains(id)),
                    Objects.requireNonNull(path),
                    from,
                    old == null ? null : old.bytes(),
                    written.get(id)));
        }
        // Versions that exist only in the history go at the end of the list, because Lockstep 1.0.0 does not
        // record them. All other journal records then have the same position in every Lockstep release.
        steps.stream().filter(step -> step.what().isLoser()).map(Draft::loss).forEach(differences::add);
        return differences;
    }

    private static Journal.Difference loss(HistoryStep step) {
        return new Journal.Difference(
                Journal.ofLoser(step.what() == HistoryRecord.What.UNDONE),
                step.path().orElseThrow(),
                null,
                RecordCodec.encode(Objects.requireNonNull(step.before())),
                null);
    }

    /// @param directories a cache of directory paths, which this method extends
    private static RelativePath directoryPath(
            EntryId id, Function<EntryId, @Nullable Entry> tree, Map<EntryId, RelativePath> directories) {
        RelativePath directory = directories.get(id);
        if (directory == null) {
            Deque<Entry> unknown = new ArrayDeque<>();
            for (Entry at = tree.apply(id); at != null; at = directory == null ? tree.apply(at.parent()) : null) {
                unknown.push(at);
                directory = directories.get(at.parent());
            }
            directory = directory == null ? RelativePath.ROOT : directory;
            for (Entry at : unknown) {
                directory = directory.child(at.name());
                directories.put(at.id(), directory);
            }
        }
        return directory;
    }

    private void noteSuperseded(Entry old, @Nullable Entry now) {
        boolean isSame = now != null && now.content().equals(old.content());
        if (!isSame && old.content() instanceof Content.File file) {
            superseded.add(new Applied.Superseded(old.id(), file, old.revision()));
        }
    }

    private void noteStep(@Nullable Entry old, @Nullable Entry entry, HistoryRecord.What end) {
        Entry any = entry == null ? old : entry;
        Optional<HistoryRecord.What> what = HistoryStep.what(old, entry, end);
        if (any == null || by == null || what.isEmpty()) {
            return;
        }
        Optional<RelativePath> path =
                old == null || what.get() == HistoryRecord.What.EDITED ? Optional.empty() : path(old);
        boolean isNewContent = old == null || !old.content().equals(any.content());
        steps.add(new HistoryStep(
                any.id(),
                what.get(),
                now,
                by,
                old,
                path,
                isNewContent ? Optional.of(marks) : Optional.empty(),
                isNewContent ? base : Optional.empty()));
    }

    /// @return empty if a move in progress has created a directory cycle, or if the path is too long for the
    ///     history before log format 8
    private Optional<RelativePath> path(Entry entry) {
        Deque<Name> names = new ArrayDeque<>();
        Set<EntryId> beyondLimit = new HashSet<>();
        int bytes = -1;
        for (Entry at = entry; at != null; at = entry(at.parent())) {
            names.addFirst(at.name());
            bytes += 1 + at.name().bytes().size();
            if (bytes > HistoryLimits.PATH_BYTES_MAX
                    && (format() < CommandCodec.SHORTENED_PATHS || !beyondLimit.add(at.id()))) {
                return Optional.empty();
            }
        }
        RelativePath path = new RelativePath(List.copyOf(names));
        return Optional.of(beyondLimit.isEmpty() ? path : ShortenedPath.of(path));
    }

    private @Nullable Entry storedEntry(EntryId id) {
        Stored old = stored(id);
        return old == null ? null : old.entry();
    }

    private @Nullable Stored stored(EntryId id) {
        return before.isNew(id)
                ? null
                : known.computeIfAbsent(id, this::readEntry).orElse(null);
    }

    private Optional<Stored> readEntry(EntryId id) {
        return Optional.ofNullable(stored.get(Keys.entry(id)))
                .map(bytes -> new Stored(bytes, RecordCodec.entry(bytes)));
    }
}
