package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.base.model.naming.ConflictName;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.cluster.catalog.records.FolderSize;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.Operations;
import dev.lockstep.cluster.catalog.records.PeakSizes;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.cluster.catalog.records.SentContents;
import dev.lockstep.cluster.catalog.records.Session;
import dev.lockstep.cluster.catalog.records.UnknownFormat;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.index.Workspace;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The replicated tree of entries. The catalog applies commits and returns the outcome of each change. The
/// outcomes are the same on every node.
///
/// Only one thread at a time (the *applying thread*) may apply commits, pin the state or install a snapshot. Any
/// thread may read. The effect of a commit is computed outside the lock, and the lock is held only to write the
/// result.
///
/// All methods throw [java.io.UncheckedIOException] or [IllegalStateException] if the underlying key-value store
/// fails or is damaged. The node must then stop.
public final class Catalog implements AutoCloseable {
    private final OrderedStore store;
    private final HistoryLimits limits;
    private final SentContents sent = new SentContents();
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    /// Makes [#close] wait while a snapshot is being loaded. Acquire this lock before `lock`.
    private final Lock installing = new ReentrantLock();

    /// Only the thread that applies commits writes this field, and only while holding the write lock.
    private volatile Summary summary;

    /// The value of [View#format], cached because every command and every proposal needs it.
    private volatile int highestFormat;

    private final AtomicLong nameChanges = new AtomicLong();
    private volatile boolean hasOwnerNumbers;
    private volatile AttributeSelection extendedAttributes = AttributeSelection.NONE;

    private HistoryBounds bounds;
    private Journal journal;

    /// Opens the catalog that is saved in a key-value store. An empty store represents an empty tree. [#close]
    /// also closes the store.
    public Catalog(OrderedStore store) {
        this(store, HistoryLimits.DEFAULT);
    }

    /// @param limits the limits of the history, which must be the same on all nodes
    public Catalog(OrderedStore store, HistoryLimits limits) {
        this.store = store;
        this.limits = limits;
        summary = Summary.of(store.records());
        bounds = new HistoryBounds(limits, store.records());
        journal = new Journal(bounds);
        readOptions();
    }

    /// A consistent state of the catalog. A view is passed to a callback, and is valid only until the callback
    /// returns.
    public static final class View {
        private final OrderedStore.Records records;
        private final Summary summary;

        private final @Nullable CachedEntries cached;

        View(OrderedStore.Records records, Summary summary) {
            this(records, summary, null);
        }

        private View(OrderedStore.Records records, Summary summary, @Nullable CachedEntries cached) {
            this.records = records;
            this.summary = summary;
            this.cached = cached;
        }

        /// Returns this view with a cache of its entries. The records must not change while it is used.
        View cached() {
            return new View(records, summary, new CachedEntries(this::entry));
        }

        OrderedStore.Records records() {
            return records;
        }

        Summary summary() {
            return summary;
        }

        public long appliedIndex() {
            return summary.appliedIndex();
        }

        /// Returns the newest log format that any applied command has used, or 1 if no command was applied.
        public int format() {
            Bytes highest = records.get(Keys.FORMAT);
            return highest == null ? 1 : highest.at(0);
        }

        public @Nullable Entry entry(EntryId id) {
            if (cached != null) {
                return cached.get(id);
            }
            Bytes stored = records.get(Keys.entry(id));
            return stored == null ? null : RecordCodec.entry(stored);
        }

        public @Nullable Entry child(EntryId parent, Name name) {
            Bytes id = records.get(Keys.child(new CatalogName(parent, name)));
            return id == null ? null : linked(id);
        }

        /// Visits the entries of a directory in the order of their names.
        public void forEachChild(EntryId parent, Consumer<Entry> action) {
            records.forEach(Keys.firstChild(parent), Keys.afterChildren(parent), (_, id) -> action.accept(linked(id)));
        }

        /// Returns the first `limit` entries of a directory, sorted by name.
        public List<Entry> children(EntryId parent, int limit) {
            return children(parent, null, limit);
        }

        /// Returns the next page of the entries of a directory, sorted by name.
        ///
        /// @param after the last name of the previous page; null for the first page
        public List<Entry> children(EntryId parent, @Nullable Name after, int limit) {
            List<Entry> children = new ArrayList<>();
            Bytes from = after == null ? Bytes.EMPTY : Keys.successor(after.bytes());
            records.scan(Keys.firstChild(parent, from), Keys.afterChildren(parent), (_, id) -> {
                children.add(linked(id));
                return children.size() < limit;
            });
            return children;
        }

        /// Visits all entries in the order of their ids.
        public void forEachEntry(Consumer<Entry> action) {
            records.forEach(Keys.ENTRY, (_, stored) -> action.accept(RecordCodec.entry(stored)));
        }

        /// Visits the name and id of every entry, directory by directory. This is faster than
        /// [#forEachEntry], because the entries themselves are not read.
        public void forEachName(BiConsumer<CatalogName, EntryId> action) {
            records.forEach(Keys.CHILD, (key, id) -> action.accept(Keys.catalogName(key), Keys.id(id)));
        }

        /// Returns the next page of all entries, sorted by id.
        ///
        /// @param after the last id of the previous page, which may belong to an entry that has since been
        ///     deleted. Pass the id of the root for the first page
        public List<Entry> entriesAfter(EntryId after, int limit) {
            List<Entry> entries = new ArrayList<>();
            records.scan(Keys.entry(new EntryId(after.value() + 1)), Keys.after(Keys.ENTRY), (_, stored) -> {
                entries.add(RecordCodec.entry(stored));
                return entries.size() < limit;
            });
            return entries;
        }

        /// @return null if the entry does not exist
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

        /// Builds the [EntryPath] for `name` in the directory `parent`. Proposed changes use this type for
        /// their paths.
        ///
        /// @param parent an existing directory, or the root
        public EntryPath entryPath(EntryId parent, Name name) {
            List<EntryPath.Ancestor> steps = new ArrayList<>();
            for (Entry above = entry(parent); above != null; above = entry(above.parent())) {
                steps.add(new EntryPath.Ancestor(above.id(), above.name()));
            }
            return new EntryPath(steps.reversed(), name);
        }

        /// @return empty if the path does not exist or is the root. The root has no entry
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

        public long entries() {
            return summary.entries();
        }

        public long fileBytes() {
            return summary.fileBytes();
        }

        /// Returns the [TreeDigest] of all entries.
        public Digest digest() {
            return summary.digest();
        }

        /// Returns the oldest conflict copies, sorted by id.
        public List<Entry> conflictCopies(int limit) {
            return conflictCopies(EntryId.ROOT, limit);
        }

        /// Returns the next page of conflict copies, sorted by id.
        ///
        /// @param after the last id of the previous page, even if that entry has been deleted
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

        /// Visits the conflict copies of a file or symlink. The result can include extra copies: for `a.txt`,
        /// this also visits the conflict copies of `a.pdf` in the same directory.
        public void forEachConflictCopy(Entry original, Consumer<Entry> action) {
            for (Bytes beginning : ConflictName.beginnings(original.name())) {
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
        }

        public long conflictCopyCount() {
            return summary.conflictCopies();
        }

        /// Returns the outcomes of the changes in a proposal.
        ///
        /// @return an empty list if the proposal did not take effect, if a different proposal with the same
        ///     id took effect, or if the outcomes have expired
        public List<Outcome> outcomes(Receipt proposal) {
            Operations.Answer answer = Operations.answer(records, proposal.operation());
            return proposal.matches(new Receipt(proposal.operation(), answer.checksum()))
                    ? answer.outcomes()
                    : List.of();
        }

        public Session session(NodeId node) {
            Operations last = Operations.of(records, node);
            return new Session(last.incarnation(), last.isRevocable());
        }

        /// Returns whether a file or symlink was removed from the catalog because an ignore rule matches its
        /// path. Returns false once the history record of that removal has expired.
        public boolean isReleased(EntryId id) {
            return records.get(Keys.released(id)) != null;
        }

        /// Returns the entry for each component of a path, such as `a`, `a/b` and `a/b/c`. The list ends
        /// before the first component that does not exist.
        public List<Entry> along(RelativePath path) {
            List<Entry> entries = new ArrayList<>();
            for (Name name : path.names()) {
                Entry next = child(
                        entries.isEmpty() ? EntryId.ROOT : entries.getLast().id(), name);
                if (next == null) {
                    break;
                }
                entries.add(next);
            }
            return entries;
        }

        /// Returns the history records of a path, newest first. The result includes the current file or
        /// symlink at the path, and earlier files and symlinks that were deleted at the path. It also
        /// includes versions that exist only in the history, such as reverted local changes.
        ///
        /// @param limit the maximum number of records. The records of the earliest deleted entries are
        ///     omitted first
        public List<HistoryRecord> history(RelativePath path, int limit) {
            return new HistoryReader(records).of(path, find(path).orElse(null), limit);
        }

        /// Like [#history], but also includes files that were renamed away from the path. This method is
        /// slow, so call it inside [Catalog#walk], which does not block commits.
        public NameHistory versions(RelativePath path) {
            return new NameHistory(this, path);
        }

        /// Returns the newest history record of an existing file or symlink.
        public Optional<HistoryRecord> latest(Entry live) {
            return new HistoryReader(records).current(live);
        }

        /// Returns the history records of the old versions of a file or symlink, oldest first.
        public List<HistoryRecord> oldVersions(EntryId id) {
            return new HistoryReader(records).oldVersions(id);
        }

        /// Visits the history records of an entry that are not older than a revision, oldest first, until the
        /// visitor returns false. The record of the current revision comes last.
        public void scanHistory(EntryId id, Revision from, Predicate<HistoryRecord> visitor) {
            new HistoryReader(records).scan(id, from, entry(id), visitor);
        }

        /// Returns how the current content of a file was written, for example by appending.
        public Provenance provenance(Entry live) {
            return latest(live)
                    .flatMap(HistoryRecord::state)
                    .map(HistoryRecord.State::provenance)
                    .orElse(Provenance.NONE);
        }

        /// Returns the history record that was written when a file or symlink was removed from the catalog.
        /// Returns empty if there is no such record, or if the record has expired.
        public Optional<HistoryRecord> end(EntryId id) {
            return new HistoryReader(records).end(id);
        }

        /// Searches the [#versions] of a path for a revision. Returns the history record of the revision, or
        /// empty if there is none.
        public Optional<HistoryRecord> history(RelativePath path, Revision revision) {
            return new HistoryReader(records)
                    .at(path, find(path).orElse(null), revision)
                    .or(() -> versions(path).at(revision));
        }

        /// Lists the history records of all old file versions, one page per call. The version that was
        /// replaced or deleted earliest comes first.
        ///
        /// @param after the last record of the previous page, even if it has expired; null for the first page
        public List<HistoryRecord> superseded(@Nullable HistoryRecord after, int limit) {
            return new HistoryReader(records).superseded(after, limit);
        }

        /// Like [#superseded], but omits the record of a deletion that directly follows the deleted version.
        public List<HistoryRecord> supersededVersions(@Nullable HistoryRecord after, int limit) {
            return new HistoryReader(records).supersededVersions(after, limit);
        }

        /// Returns the history records of the versions that were replaced or deleted after `logIndex`.
        public List<HistoryRecord> supersededSince(long logIndex, int limit) {
            return new HistoryReader(records).supersededSince(logIndex, limit);
        }

        /// Calls the action once for each file or symlink that has old versions. The action receives the
        /// history records of these versions, oldest first.
        public void forEachHistory(Consumer<List<HistoryRecord>> action) {
            new HistoryReader(records).each(action);
        }

        /// Returns the history records of the entry that was most recently deleted at a path, oldest first.
        /// The path must be a result of [#deletedBelow].
        public List<HistoryRecord> lastDeleted(RelativePath path) {
            return new HistoryReader(records).lastDeleted(path);
        }

        /// Returns whether a deletion is the most recent deletion at its path.
        public boolean isLastDeleted(HistoryRecord end) {
            return new HistoryReader(records).isLastDeleted(end);
        }

        /// Returns the paths of the deleted files and symlinks below a directory, sorted by their bytes.
        /// Paths that are in use again are omitted.
        ///
        /// @param limit the maximum number of deleted paths to read. Fewer are read if the paths are very
        ///     long
        public List<RelativePath> deletedBelow(RelativePath directory, int limit) {
            return new HistoryReader(records)
                    .deletedBelow(directory, limit).stream()
                            .filter(path -> find(path).isEmpty())
                            .toList();
        }

        /// Returns the number of history records, not counting the records of current file versions.
        public long historyRecords() {
            return summary.history();
        }

        /// Returns the journal records of the commits after a log index, in log order.
        ///
        /// @param after a log index. If it is less than [#journalSince], records may be missing
        /// @param limit the number of records to return. The result can be longer, because a commit is never
        ///     split, or shorter if the paths are very long; see [JournalLine#isFull]
        public List<JournalLine> journal(long after, int limit) {
            return Journal.read(records, after, limit);
        }

        /// Visits the journal records of the commits after a log index, until the visitor returns false. The
        /// visitor also receives the position of each record: its log index and its number within the commit.
        public void scanJournal(long after, BiPredicate<Revision, JournalLine> visitor) {
            records.scan(
                    Keys.journal(after + 1, 0),
                    Keys.after(Keys.JOURNAL),
                    (key, stored) ->
                            visitor.test(Keys.journalPosition(key), Journal.line(Keys.journalIndex(key), stored)));
        }

        public long journalLines() {
            return summary.journal().lines();
        }

        /// Returns the log index from which the journal is complete. Every later change has a journal record,
        /// unless a user has erased that record.
        public long journalSince() {
            return summary.journal().since();
        }

        /// Returns the oldest log index for which the tree can be reconstructed. Between this index and
        /// [#journalSince], the intermediate versions of frequently saved files are missing.
        public long oldestMoment() {
            return new ThinnedHistory(records).oldestMoment(summary.journal());
        }

        /// Returns the time of the most recent file deletion whose record was evicted because the history was
        /// full. Returns 0 if no such record was evicted.
        public long forgottenDeletionMillis() {
            return new ThinnedHistory(records).forgottenMillis();
        }

        public PeakSizes peaks() {
            return PeakSizes.of(records);
        }

        public LockTable locks() {
            return new LockTable(records);
        }

        public MarkTable marks() {
            return new MarkTable(records);
        }

        public CredentialTable credentials() {
            return new CredentialTable(records);
        }

        /// Returns the id of the last [Command.NoteRecovery], or 0 if there is none.
        public long recovery() {
            Bytes id = records.get(Keys.RECOVERY);
            return id == null ? 0 : id.buffer().getLong();
        }

        /// Returns the largest size that the folder has had recently, according to [#peaks].
        public FolderSize largestSize() {
            return peaks().largest(new FolderSize(entries(), fileBytes()));
        }

        public ErasureProgress erasureProgress() {
            return ErasureProgress.of(records);
        }

        /// Returns the recorded erasures, keyed by the log index of the command that started each erasure.
        public NavigableMap<Long, Erasure> erasures() {
            NavigableMap<Long, Erasure> all = new TreeMap<>();
            records.forEach(Keys.ERASURE, (key, stored) -> all.put(Keys.erasureIndex(key), Erasure.decode(stored)));
            return all;
        }

        /// Returns the tree as it would be without the changes after a log index.
        ///
        /// @param since a log index of at least [#oldestMoment], or at least [#journalSince] if `node` is
        ///     given
        /// @param node if not null, only the changes of this node are undone. An entry that another node
        ///     changed later keeps its current state
        /// @param scope temporary storage for the differences from the current tree
        public CatalogAsOf before(long since, @Nullable NodeId node, Workspace.Scope scope) {
            return before(since, node, _ -> true, scope);
        }

        /// @param only selects the changes that are undone. If `node` is given, its other changes count like those
        ///     of another node
        public CatalogAsOf before(
                long since, @Nullable NodeId node, Predicate<JournalLine> only, Workspace.Scope scope) {
            return new CatalogAsOf(this, since, node, only, scope);
        }

        /// Returns the ids of a node's former state directories that have been replaced. The node may not
        /// rejoin the cluster with any of these state directories.
        public Set<StoreId> lostStores(NodeId node) {
            Set<StoreId> stores = new TreeSet<>();
            records.scan(
                    Keys.firstLostStore(node), Keys.afterLostStores(node), (key, _) -> stores.add(Keys.lostStore(key)));
            return stores;
        }

        /// Returns when an invitation expires, in milliseconds since 1970, or empty if it is unknown or used.
        public Optional<Long> invitedUntil(Digest secret) {
            return Admissions.invitedUntil(records, secret);
        }

        /// Returns the id of the state directory with which a node was most recently admitted to the cluster.
        public Optional<StoreId> admitted(NodeId node) {
            return Optional.ofNullable(records.get(Keys.admitted(node))).map(store -> new StoreId(store.toUtf8()));
        }

        /// Returns the voter removal that is in progress, or the most recent removal if none is in progress.
        public Optional<VoterRemoval.Recorded> removal() {
            return VoterRemoval.current(records);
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

    public HistoryLimits limits() {
        return limits;
    }

    public SentContents sent() {
        return sent;
    }

    /// Returns the cluster's format: the log format that every member can read. It never decreases, and does not
    /// depend on which members are running. This is the only check that a feature of a newer format needs.
    public int clusterFormat() {
        return Math.max(CommandCodec.FORMAT_MIN, highestFormat);
    }

    /// Encodes a command for the log, in the cluster's format. A node that cannot read this format exits at the
    /// command, so it never applies a command by older rules than the other nodes.
    ///
    /// @throws IllegalArgumentException if the command exceeds a limit
    public Bytes encode(Command command) {
        return CommandCodec.encode(command, clusterFormat());
    }

    /// Applies one commit. An invalid command does not cause an exception, but has the result
    /// [Result#UNREADABLE].
    ///
    /// @throws UnknownFormat if a newer version of Lockstep wrote the command. The catalog is then unchanged
    public Applied apply(long logIndex, Bytes command) {
        int format = CommandCodec.formatOf(command);
        if (logIndex > appliedIndex() && format > CommandCodec.FORMAT) {
            throw new UnknownFormat(logIndex, format, CommandCodec.FORMAT);
        }
        if (format > highestFormat) {
            raiseFormat(format, logIndex);
        }
        CommandCodec.@Nullable Decoded decoded =
                CommandCodec.decoded(command, sent).orElse(null);
        @Nullable Command known = decoded == null ? null : decoded.command();
        Map<Digest, Bytes> contents = decoded == null ? Map.of() : decoded.contents();
        Optional<OperationId> operation = known instanceof Command.Propose(Proposal proposal)
                ? Optional.of(proposal.operation())
                : Optional.empty();
        if (logIndex <= appliedIndex() || known == null) {
            Result result = logIndex <= appliedIndex() ? Result.REPEATED : Result.UNREADABLE;
            advance(logIndex);
            return Applied.withoutEntries(logIndex, operation, result, Operations.Answer.NONE, contents);
        }
        return decide(logIndex, known, command, contents);
    }

    private Applied decide(long logIndex, Command command, Bytes bytes, Map<Digest, Bytes> contents) {
        return switch (command) {
            case Command.Propose(Proposal proposal) -> propose(logIndex, proposal, Receipt.checksum(bytes), contents);
            case Command.PermitReplacement(NodeId node, StoreId old) ->
                put(logIndex, Keys.lostStore(node, old), Bytes.EMPTY);
            case Command.Invite invite -> write(logIndex, Admissions.invite(store.records(), invite));
            // `apply` has recorded the format, as it does for every command.
            case Command.RaiseFormat() -> write(logIndex, new OrderedStore.Batch());
            case Command.UseOwnerNumbers() -> {
                // Set the flag before the applied index advances, so that a thread that waits for that index sees
                // the flag.
                hasOwnerNumbers = true;
                yield put(logIndex, Keys.OWNER_NUMBERS, Bytes.EMPTY);
            }
            case Command.ReplicateAttributes(AttributeSelection selection) -> {
                AttributeSelection wider = selection.includes(extendedAttributes) ? selection : extendedAttributes;
                extendedAttributes = wider;
                yield put(logIndex, Keys.EXTENDED_ATTRIBUTES, Bytes.wrap(new byte[] {(byte) wider.number()}));
            }
            case Command.SwapLock swap -> write(logIndex, new LockTable(store.records()).apply(swap, logIndex));
            case Command.SetCredential change -> write(logIndex, new CredentialTable(store.records()).apply(change));
            case Command.NoteMarks marks -> write(logIndex, new MarkTable(store.records()).apply(marks));
            case Command.NoteRecovery(long id) -> put(logIndex, Keys.RECOVERY, Bytes.ofLong(id));
            case Command.StepRemoval step -> write(logIndex, VoterRemoval.apply(store.records(), step, logIndex));
            case Command.ChangeHistory(HistoryCommand history) -> changeHistory(logIndex, history);
            case Command.Admit admit -> write(logIndex, Admissions.admit(store.records(), admit));
        };
    }

    private Applied put(long logIndex, Bytes key, Bytes value) {
        return write(logIndex, new OrderedStore.Batch().put(key, value));
    }

    private Applied write(long logIndex, OrderedStore.Batch batch) {
        commit(batch, summary.at(logIndex));
        return Applied.withoutEntries(logIndex, Optional.empty(), Result.APPLIED, Operations.Answer.NONE, Map.of());
    }

    private Applied changeHistory(long logIndex, HistoryCommand command) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        ErasureRules erasure = new ErasureRules(store.records(), batch, logIndex);
        Summary after = summary.at(logIndex);
        switch (command) {
            case HistoryCommand.BeginPeriod begin ->
                bounds.beginPeriod(begin, new View(store.records(), summary), batch);
            case HistoryCommand.OrderErasure order -> erasure.order(order);
            case HistoryCommand.EraseRecords part -> after = erasure.erase(part, after, bounds, journal);
            case HistoryCommand.ConfirmErasure confirmation -> erasure.confirm(confirmation);
        }
        commit(batch, after);
        return Applied.withoutEntries(logIndex, Optional.empty(), Result.APPLIED, Operations.Answer.NONE, Map.of());
    }

    private Applied propose(long logIndex, Proposal proposal, long checksum, Map<Digest, Bytes> contents) {
        OperationId operation = proposal.operation();
        OrderedStore.Records records = store.records();
        Operations before = Operations.of(records, operation.node());
        Result result = before.judge(operation);
        OrderedStore.Batch batch = new OrderedStore.Batch();
        if (result != Result.APPLIED) {
            new ErasureRules(records, batch, logIndex).repeated(proposal);
            commit(batch, summary.at(logIndex));
            Operations.Answer known =
                    result == Result.DUPLICATE ? Operations.answer(records, operation) : Operations.Answer.NONE;
            return Applied.withoutEntries(logIndex, Optional.of(operation), result, known, contents);
        }
        Draft draft = new Draft(new ReadAhead(records, proposal.changes()), summary);
        HistoryRecord.Signature signature = new HistoryRecord.Signature(operation.node(), proposal.clockMillis());
        List<Outcome> outcomes = new ArrayList<>();
        for (Change change : proposal.changes()) {
            Revision now = new Revision(logIndex, outcomes.size());
            draft.begin(now, signature, change);
            outcomes.add(Rules.decide(draft, operation.node(), now, change));
        }
        Operations.Answer answer = new Operations.Answer(checksum, outcomes);
        before.write(batch, proposal, answer);
        Set<EntryId> touched = draft.touched();
        Summary after = draft.write(logIndex, touched, batch, bounds);
        bounds.resized(summary, after, batch);
        Journal.Extent extent = journal.write(
                new Journal.Lines(logIndex, signature, proposal.person(), draft.differences(touched)),
                records,
                batch,
                after);
        commit(batch, after.with(extent), draft.changesNames());
        return new Applied(
                logIndex,
                Optional.of(operation),
                result,
                checksum,
                outcomes,
                touched,
                draft.changed(),
                draft.moved(),
                contents,
                draft.superseded());
    }

    /// Advances the applied index past a log entry that is not a command.
    public void advance(long logIndex) {
        if (logIndex > appliedIndex()) {
            commit(new OrderedStore.Batch(), summary.at(logIndex));
        }
    }

    private void commit(OrderedStore.Batch batch, Summary after) {
        commit(batch, after, false);
    }

    private void commit(OrderedStore.Batch batch, Summary after, boolean changesNames) {
        batch.put(Keys.SUMMARY, after.encode());
        bounds.thinned().writeTo(batch);
        lock.writeLock().lock();
        try {
            store.commit(batch);
            nameChanges.addAndGet(changesNames ? 1 : 0);
            summary = after;
        } finally {
            lock.writeLock().unlock();
        }
    }

    /// Returns the last applied log index, or 0 if nothing was applied. Any thread may call this.
    public long appliedIndex() {
        return summary.appliedIndex();
    }

    /// Returns a counter that increases whenever an entry is created, moved or removed. Any thread may call this.
    public long nameChanges() {
        return nameChanges.get();
    }

    private void raiseFormat(int format, long logIndex) {
        OrderedStore.Batch batch = new OrderedStore.Batch().put(Keys.FORMAT, Bytes.wrap(new byte[] {(byte) format}));
        if (format >= CommandCodec.ALL_OWNERS && highestFormat < CommandCodec.ALL_OWNERS) {
            batch.put(
                    Keys.OWNERS_SINCE,
                    Bytes.wrap(ByteBuffer.allocate(Long.BYTES).putLong(logIndex).array()));
        }
        commit(batch, summary);
        highestFormat = format;
    }

    /// Returns whether [ImageThinning] has removed a record since this catalog was opened or installed. The result
    /// is not replicated. This method is thread-safe.
    public boolean hasThinnedImages() {
        return read(_ -> bounds.hasThinnedImages());
    }

    /// Returns the maximum number of changes in a proposal. This method is thread-safe.
    public int changesMax() {
        return CommandCodec.changesMax(clusterFormat());
    }

    /// Returns whether an access control list may have any length. This method is thread-safe.
    public boolean hasLongLists() {
        return clusterFormat() >= CommandCodec.LONG_LISTS;
    }

    /// Returns whether [Command.UseOwnerNumbers] was applied. This method is thread-safe and takes no lock.
    public boolean hasOwnerNumbers() {
        return hasOwnerNumbers;
    }

    /// Returns which extended attributes the cluster replicates. This method is thread-safe and takes no lock.
    public AttributeSelection extendedAttributes() {
        return extendedAttributes;
    }

    private void readOptions() {
        highestFormat = new View(store.records(), summary).format();
        hasOwnerNumbers = store.records().get(Keys.OWNER_NUMBERS) != null;
        Bytes selection = store.records().get(Keys.EXTENDED_ATTRIBUTES);
        extendedAttributes = AttributeSelection.of(selection == null ? 0 : selection.at(0));
    }

    /// Runs a function on a consistent view of the catalog. Any thread may call this. Commits wait until the
    /// function returns, so it must be fast and must not block. Use [#walk] for slow reads.
    public <T extends @Nullable Object> T read(Function<View, T> reader) {
        lock.readLock().lock();
        try {
            return reader.apply(new View(store.records(), summary));
        } finally {
            lock.readLock().unlock();
        }
    }

    public @Nullable Entry entry(EntryId id) {
        return this.<@Nullable Entry>read(view -> view.entry(id));
    }

    public @Nullable RelativePath path(EntryId id) {
        return this.<@Nullable RelativePath>read(view -> view.path(id));
    }

    public Optional<Entry> find(RelativePath path) {
        return read(view -> view.find(path));
    }

    /// Like [#read], but for slow functions. Commits continue while the function runs, but the function does not
    /// see these commits.
    public <T extends @Nullable Object> T walk(Function<View, T> reader) {
        return walk(List.of(), reader);
    }

    /// Like [#walk(Function)], for a function that is going to read these entries.
    public <T extends @Nullable Object> T walk(Collection<EntryId> needed, Function<View, T> reader) {
        Summary now;
        OrderedStore.Pin pin;
        lock.readLock().lock();
        try {
            now = summary;
            pin = store.pin();
        } finally {
            lock.readLock().unlock();
        }
        try (pin) {
            return reader.apply(new View(needed.isEmpty() ? pin : ReadAhead.ofEntries(pin, needed), now).cached());
        }
    }

    /// Estimates the size of the file that [Pinned#writeTo] would write. This method is thread-safe and takes no
    /// lock.
    public long estimatedSnapshotBytes() {
        return SnapshotFile.estimatedBytes(summary);
    }

    /// Returns a frozen view of the current state, without copying the data. Only the thread that applies commits
    /// may call this.
    public Pinned pin() {
        return new Pinned(summary.appliedIndex(), store.pin());
    }

    /// The catalog at one log index, unaffected by later commits.
    public static final class Pinned implements AutoCloseable {
        private final long appliedIndex;
        private final OrderedStore.Pin pin;

        Pinned(long appliedIndex, OrderedStore.Pin pin) {
            this.appliedIndex = appliedIndex;
            this.pin = pin;
        }

        public long appliedIndex() {
            return appliedIndex;
        }

        /// Writes the state to a snapshot file for [#install]. The caller has to fsync the file. Any thread
        /// may call this.
        public void writeTo(Path file) throws IOException {
            SnapshotFile.write(file, pin);
        }

        @Override
        public void close() {
            pin.close();
        }
    }

    /// Durably replaces the catalog with the state in a file that [Pinned#writeTo] has written. Only the thread
    /// that applies commits may call this. Readers see the previous state while the file is being loaded.
    ///
    /// @param logIndex the log index of the snapshot, which must be at least the applied index in the file
    /// @throws IOException if the file is damaged, has an unknown format or is newer than `logIndex`. The catalog
    ///     is then unchanged
    public void install(Path file, long logIndex) throws IOException {
        SnapshotFile snapshot = SnapshotFile.verified(file);
        if (snapshot.summary().appliedIndex() > logIndex) {
            throw new IOException(
                    "the snapshot contains log index " + snapshot.summary().appliedIndex()
                            + ", but the highest expected log index is " + logIndex + ": " + file);
        }
        installing.lock();
        try {
            switchTo(store.prepareReplacement(snapshot::each), snapshot.summary());
        } finally {
            installing.unlock();
        }
        advance(logIndex);
    }

    private void switchTo(Runnable replacement, Summary installed) {
        lock.writeLock().lock();
        try {
            replacement.run();
            nameChanges.incrementAndGet();
            readOptions();
            summary = installed;
            bounds = new HistoryBounds(limits, store.records());
            journal = new Journal(bounds);
        } finally {
            lock.writeLock().unlock();
        }
    }

    /// Makes all applied commits durable, so that they do not have to be replayed from the log. Any thread may
    /// call this.
    public void flush() throws IOException {
        store.flush();
    }

    /// See [OrderedStore#purge].
    public boolean purge() throws IOException, InterruptedException {
        return store.purge();
    }

    @Override
    public void close() {
        installing.lock();
        lock.writeLock().lock();
        try {
            store.close();
        } finally {
            lock.writeLock().unlock();
            installing.unlock();
        }
    }
}
