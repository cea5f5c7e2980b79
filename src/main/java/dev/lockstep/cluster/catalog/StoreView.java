package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.model.naming.ConflictMark;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.Operations;
import dev.lockstep.cluster.catalog.records.PeakSizes;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.records.Session;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.index.Workspace;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Implements [Catalog.View] by reading from the catalog's key-value store.
record StoreView(OrderedStore.Records records, Summary summary) implements Catalog.View {
    @Override
    public long appliedIndex() {
        return summary.appliedIndex();
    }

    @Override
    public LockTable locks() {
        return new LockTable(records);
    }

    @Override
    public long recovery() {
        Bytes id = records.get(Keys.RECOVERY);
        return id == null ? 0 : id.buffer().getLong();
    }

    @Override
    public CredentialTable credentials() {
        return new CredentialTable(records);
    }

    @Override
    public int format() {
        Bytes highest = records.get(Keys.FORMAT);
        return highest == null ? 1 : highest.at(0);
    }

    @Override
    public @Nullable Entry entry(EntryId id) {
        Bytes stored = records.get(Keys.entry(id));
        return stored == null ? null : RecordCodec.entry(stored);
    }

    @Override
    public @Nullable Entry child(EntryId parent, Name name) {
        Bytes id = records.get(Keys.child(new CatalogName(parent, name)));
        return id == null ? null : linked(id);
    }

    @Override
    public void forEachChild(EntryId parent, Consumer<Entry> action) {
        records.forEach(Keys.firstChild(parent), Keys.afterChildren(parent), (_, id) -> action.accept(linked(id)));
    }

    @Override
    public List<Entry> children(EntryId parent, @Nullable Name after, int limit) {
        List<Entry> children = new ArrayList<>();
        Bytes from = after == null ? Bytes.EMPTY : Keys.successor(after.bytes());
        records.scan(Keys.firstChild(parent, from), Keys.afterChildren(parent), (_, id) -> {
            children.add(linked(id));
            return children.size() < limit;
        });
        return children;
    }

    @Override
    public void forEachEntry(Consumer<Entry> action) {
        records.forEach(
                Keys.first(Keys.ENTRY),
                Keys.after(Keys.ENTRY),
                (_, stored) -> action.accept(RecordCodec.entry(stored)));
    }

    @Override
    public void forEachName(BiConsumer<CatalogName, EntryId> action) {
        records.forEach(
                Keys.first(Keys.CHILD),
                Keys.after(Keys.CHILD),
                (key, id) -> action.accept(Keys.catalogName(key), Keys.id(id)));
    }

    @Override
    public List<Entry> entriesAfter(EntryId after, int limit) {
        List<Entry> entries = new ArrayList<>();
        records.scan(Keys.entry(new EntryId(after.value() + 1)), Keys.after(Keys.ENTRY), (_, stored) -> {
            entries.add(RecordCodec.entry(stored));
            return entries.size() < limit;
        });
        return entries;
    }

    @Override
    public @Nullable RelativePath path(EntryId id) {
        Deque<Name> names = new ArrayDeque<>();
        EntryId at = id;
        while (!at.equals(EntryId.ROOT)) {
            Entry entry = entry(at);
            if (entry == null) {
                return null;
            }
            names.addFirst(entry.name());
            at = entry.parent();
        }
        return new RelativePath(List.copyOf(names));
    }

    @Override
    public Optional<Entry> find(RelativePath path) {
        EntryId at = EntryId.ROOT;
        @Nullable Entry found = null;
        for (Name name : path.names()) {
            found = child(at, name);
            if (found == null) {
                return Optional.empty();
            }
            at = found.id();
        }
        return Optional.ofNullable(found);
    }

    @Override
    public long entries() {
        return summary.entries();
    }

    @Override
    public long fileBytes() {
        return summary.fileBytes();
    }

    @Override
    public Digest digest() {
        return summary.digest();
    }

    @Override
    public List<Entry> conflictCopies(EntryId after, int limit) {
        List<Entry> copies = new ArrayList<>();
        EntryId first = new EntryId(after.value() + 1);
        records.scan(Keys.conflictCopy(first), Keys.after(Keys.CONFLICT_COPY), (key, _) -> {
            if (copies.size() < limit) {
                copies.add(linked(key));
            }
            return copies.size() < limit;
        });
        return copies;
    }

    @Override
    public void forEachConflictCopy(Entry original, Consumer<Entry> action) {
        Bytes beginning = ConflictMark.beginning(original.name());
        records.forEach(
                Keys.firstChild(original.parent(), beginning),
                Keys.afterChildren(original.parent(), beginning),
                (_, id) -> {
                    Entry copy = linked(id);
                    if (copy.isConflictCopy()) {
                        action.accept(copy);
                    }
                });
    }

    @Override
    public long conflictCopyCount() {
        return summary.conflictCopies();
    }

    @Override
    public Set<StoreId> lostStores(NodeId node) {
        Set<StoreId> stores = new TreeSet<>();
        records.scan(
                Keys.firstLostStore(node), Keys.afterLostStores(node), (key, _) -> stores.add(Keys.lostStore(key)));
        return stores;
    }

    @Override
    public Optional<Long> invitedUntil(Digest secret) {
        return Admissions.invitedUntil(records, secret);
    }

    @Override
    public Optional<StoreId> admitted(NodeId node) {
        return Admissions.admitted(records, node);
    }

    @Override
    public List<Outcome> outcomes(Receipt proposal) {
        Operations.Answer answer = Operations.answer(records, proposal.operation());
        return proposal.matches(new Receipt(proposal.operation(), answer.checksum())) ? answer.outcomes() : List.of();
    }

    @Override
    public Optional<VoterRemoval.Recorded> removal() {
        return VoterRemoval.current(records);
    }

    @Override
    public Session session(NodeId node) {
        Operations last = Operations.of(records, node);
        return new Session(last.incarnation(), last.isRevocable());
    }

    @Override
    public boolean isReleased(EntryId id) {
        return records.get(Keys.released(id)) != null;
    }

    @Override
    public List<HistoryRecord> history(RelativePath path, int limit) {
        return new HistoryReader(records).of(path, find(path).orElse(null), limit);
    }

    @Override
    public Optional<HistoryRecord> latest(Entry live) {
        return new HistoryReader(records).current(live);
    }

    @Override
    public Optional<HistoryRecord> end(EntryId id) {
        return new HistoryReader(records).end(id);
    }

    @Override
    public Optional<HistoryRecord> history(RelativePath path, Revision revision) {
        return new HistoryReader(records)
                .at(path, find(path).orElse(null), revision)
                .or(() -> versions(path).at(revision));
    }

    @Override
    public NameHistory versions(RelativePath path) {
        return new NameHistory(this, path);
    }

    @Override
    public List<HistoryRecord> superseded(@Nullable HistoryRecord after, int limit) {
        return new HistoryReader(records).superseded(after, limit);
    }

    @Override
    public List<HistoryRecord> supersededSince(long logIndex, int limit) {
        return new HistoryReader(records).supersededSince(logIndex, limit);
    }

    @Override
    public void forEachHistory(Consumer<List<HistoryRecord>> action) {
        new HistoryReader(records).each(action);
    }

    @Override
    public List<HistoryRecord> lastDeleted(RelativePath path) {
        return new HistoryReader(records).lastDeleted(path);
    }

    @Override
    public boolean isLastDeleted(HistoryRecord end) {
        return new HistoryReader(records).isLastDeleted(end);
    }

    @Override
    public List<RelativePath> deletedBelow(RelativePath directory, int limit) {
        return new HistoryReader(records)
                .deletedBelow(directory, limit).stream()
                        .filter(path -> find(path).isEmpty())
                        .toList();
    }

    @Override
    public long historyRecords() {
        return summary.history();
    }

    @Override
    public List<JournalLine> journal(long after, int limit) {
        return Journal.read(records, after, limit);
    }

    @Override
    public void scanJournal(long after, BiPredicate<Revision, JournalLine> visitor) {
        records.scan(
                Keys.journal(after + 1, 0),
                Keys.after(Keys.JOURNAL),
                (key, stored) -> visitor.test(Keys.journalPosition(key), Journal.line(Keys.journalIndex(key), stored)));
    }

    @Override
    public long journalLines() {
        return summary.journal().lines();
    }

    @Override
    public long oldestMoment() {
        return new ThinnedHistory(records).oldestMoment(summary.journal());
    }

    @Override
    public long forgottenDeletionMillis() {
        return new ThinnedHistory(records).forgottenMillis();
    }

    @Override
    public PeakSizes peaks() {
        return PeakSizes.of(records);
    }

    @Override
    public ErasureProgress erasureProgress() {
        return ErasureProgress.of(records);
    }

    @Override
    public NavigableMap<Long, Erasure> erasures() {
        NavigableMap<Long, Erasure> all = new TreeMap<>();
        records.forEach(
                Keys.first(Keys.ERASURE),
                Keys.after(Keys.ERASURE),
                (key, stored) -> all.put(Keys.erasureIndex(key), Erasure.decode(stored)));
        return all;
    }

    @Override
    public long journalSince() {
        return summary.journal().since();
    }

    @Override
    public CatalogAsOf before(long since, @Nullable NodeId node, Predicate<JournalLine> only, Workspace.Scope scope) {
        return new CatalogAsOf(this, since, node, only, scope);
    }

    /// @param link a key or value that ends with the id of the entry
    private Entry linked(Bytes link) {
        EntryId id = Keys.id(link);
        Entry entry = entry(id);
        if (entry == null) {
            throw new IllegalStateException("the catalog is damaged: it refers to the missing entry " + id);
        }
        return entry;
    }
}
