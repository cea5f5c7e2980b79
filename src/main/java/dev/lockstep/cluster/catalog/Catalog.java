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
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.cluster.catalog.records.SentContents;
import dev.lockstep.cluster.catalog.records.Session;
import dev.lockstep.cluster.catalog.records.UnknownFormat;
import dev.lockstep.cluster.catalog.records.VoterRemoval;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.index.Workspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The replicated tree of entries. Applies commits and returns their outcomes, which are the same on every node.
///
/// One thread at a time applies, pins and installs; any thread reads. Commits are decided outside the lock, and
/// only written inside it. All methods throw [java.io.UncheckedIOException] or [IllegalStateException] if the
/// store fails or is damaged; the node must then stop.
public final class Catalog implements AutoCloseable {
    private final OrderedStore store;
    private final HistoryLimits limits;
    private final SentContents sent = new SentContents();
    private final ReadWriteLock lock = new ReentrantReadWriteLock();

    /// Lets [#close] wait for a snapshot that is being loaded. Taken before `lock`.
    private final Lock installing = new ReentrantLock();

    /// Written under the write lock, by the applying thread.
    private volatile Summary summary;

    private volatile boolean hasOwnerNumbers;

    private HistoryBounds bounds;
    private Journal journal;

    /// Opens the catalog in a store; an empty store is an empty tree. [#close] closes the store, too.
    public Catalog(OrderedStore store) {
        this(store, HistoryLimits.DEFAULT);
    }

    /// @param limits the same on all nodes
    public Catalog(OrderedStore store, HistoryLimits limits) {
        this.store = store;
        this.limits = limits;
        summary = Summary.of(store.records());
        bounds = new HistoryBounds(limits, store.records());
        journal = new Journal(bounds);
        readOwnerNumbers();
    }

    /// A consistent state of the catalog. Valid only until the function that it was passed to returns.
    public interface View {
        long appliedIndex();

        /// The highest format among the commands that were applied; 1 if there was none.
        int format();

        @Nullable
        Entry entry(EntryId id);

        @Nullable
        Entry child(EntryId parent, Name name);

        /// In the order of their names.
        void forEachChild(EntryId parent, Consumer<Entry> action);

        /// The first children, in the order of their names.
        default List<Entry> children(EntryId parent, int limit) {
            return children(parent, null, limit);
        }

        /// The next children, in the order of their names.
        ///
        /// @param after the last name that the caller has read; null for the first children
        List<Entry> children(EntryId parent, @Nullable Name after, int limit);

        /// In the order of their ids.
        void forEachEntry(Consumer<Entry> action);

        /// The name and id of each entry, by directory. Faster than [#forEachEntry], because no entry is read.
        void forEachName(BiConsumer<CatalogName, EntryId> action);

        /// The next entries, in the order of their ids.
        ///
        /// @param after the last one that the caller has read, which may be gone by now; the root to start
        List<Entry> entriesAfter(EntryId after, int limit);

        /// @return null if the entry does not exist
        @Nullable
        RelativePath path(EntryId id);

        /// A name in a directory, as changes give it.
        ///
        /// @param parent exists, or is the root
        default EntryPath entryPath(EntryId parent, Name name) {
            List<EntryPath.Ancestor> steps = new ArrayList<>();
            for (Entry above = entry(parent); above != null; above = entry(above.parent())) {
                steps.add(new EntryPath.Ancestor(above.id(), above.name()));
            }
            return new EntryPath(steps.reversed(), name);
        }

        /// @return empty also for the root, which has no entry
        Optional<Entry> find(RelativePath path);

        /// The number of entries.
        long entries();

        /// The total size of all files.
        long fileBytes();

        /// The [TreeDigest] of all entries.
        Digest digest();

        /// The oldest conflict copies, in the order of their ids.
        default List<Entry> conflictCopies(int limit) {
            return conflictCopies(EntryId.ROOT, limit);
        }

        /// The next conflict copies, in the order of their ids.
        ///
        /// @param after the last one that the caller has read, which may be gone by now
        List<Entry> conflictCopies(EntryId after, int limit);

        /// The conflict copies of a file or symlink, and those of files beside it whose names differ from its own in
        /// the extension only.
        void forEachConflictCopy(Entry original, Consumer<Entry> action);

        long conflictCopyCount();

        /// The outcomes of a proposal's changes.
        ///
        /// @return an empty list if the proposal did not take effect, another one with its id did, or its
        ///     outcomes are no longer stored
        List<Outcome> outcomes(Receipt proposal);

        Session session(NodeId node);

        /// Whether the file or symlink left the catalog because it was ignored. False once history has forgotten
        /// it.
        boolean isReleased(EntryId id);

        /// The entries from the root down to the path, as far as they exist.
        default List<Entry> along(RelativePath path) {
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

        /// The history of the file or symlink at the path, of those that were deleted there, and of the losers
        /// there, newest first.
        ///
        /// @param limit the number of records; omits those of the entries that were deleted first
        List<HistoryRecord> history(RelativePath path, int limit);

        /// Like [#history], with the files that left the path by a rename. Slow: see [Catalog#walk].
        NameHistory versions(RelativePath path);

        /// The newest record of a file or symlink.
        Optional<HistoryRecord> latest(Entry live);

        /// How the current content of a file was written.
        default Provenance provenance(Entry live) {
            return latest(live)
                    .flatMap(HistoryRecord::state)
                    .map(HistoryRecord.State::provenance)
                    .orElse(Provenance.NONE);
        }

        /// The record of the deletion or release of a file or symlink; empty once it is forgotten.
        Optional<HistoryRecord> end(EntryId id);

        /// The commit's record among the [#versions] of the path; empty once it is forgotten.
        Optional<HistoryRecord> history(RelativePath path, Revision revision);

        /// The superseded records of all entries, in the order in which they were superseded.
        ///
        /// @param after the last record that the caller has read, which may be forgotten by now; null to start
        ///     with the first
        List<HistoryRecord> superseded(@Nullable HistoryRecord after, int limit);

        /// The first records that were superseded by commits after a log index.
        List<HistoryRecord> supersededSince(long logIndex, int limit);

        /// Calls the action once for each file or symlink, with its superseded records in the order of their
        /// revisions.
        void forEachHistory(Consumer<List<HistoryRecord>> action);

        /// The records of the entry that was deleted last at one of the paths from [#deletedBelow], oldest first.
        List<HistoryRecord> lastDeleted(RelativePath path);

        /// Whether no other entry was deleted at the same path later.
        boolean isLastDeleted(HistoryRecord end);

        /// Paths below the directory where a file or symlink was deleted and no entry exists now, in byte order.
        ///
        /// @param limit the number of deleted paths to read; fewer if they are very long
        List<RelativePath> deletedBelow(RelativePath directory, int limit);

        /// The number of superseded records.
        long historyRecords();

        /// The changes by the commits after a log index, in log order.
        ///
        /// @param after at least [#journalSince], or else lines may be missing
        /// @param limit the number of lines; may be exceeded, because a commit is never divided.
        ///     Very long paths make them fewer, see [JournalLine#isFull]
        List<JournalLine> journal(long after, int limit);

        /// Passes the lines of the commits after a log index, each with its log index and number, until the visitor
        /// returns false.
        void scanJournal(long after, BiPredicate<Revision, JournalLine> visitor);

        /// The number of lines in the journal.
        long journalLines();

        /// The journal is complete for all commits after this log index, except for erased lines.
        long journalSince();

        /// The oldest log index whose tree is known. Up to [#journalSince], the intermediate versions of frequently
        /// saved files are missing.
        long oldestMoment();

        /// The time of the newest deletion that the limit of all records has pushed out; 0 if there is none.
        long forgottenDeletionMillis();

        PeakSizes peaks();

        /// The largest size of the folder within the periods of [#peaks].
        default FolderSize largestSize() {
            return peaks().largest(new FolderSize(entries(), fileBytes()));
        }

        ErasureProgress erasureProgress();

        /// By the log index of their orders.
        NavigableMap<Long, Erasure> erasures();

        /// The tree without the changes after a log index.
        ///
        /// @param since at least [#oldestMoment]; with a node, at least [#journalSince]
        /// @param node whose changes to undo, where no other node changed the entry later; null for all
        /// @param scope holds the differences
        CatalogAsOf before(long since, @Nullable NodeId node, Workspace.Scope scope);

        /// All stores of the node that were ever replaced. None of them may return.
        Set<StoreId> lostStores(NodeId node);

        /// When the invitation expires, in milliseconds since 1970; empty if it was used.
        Optional<Long> invitedUntil(Digest secret);

        /// The store that was last admitted for the node.
        Optional<StoreId> admitted(NodeId node);

        /// The removal of a voter that is under way, or else the last one.
        Optional<VoterRemoval.Recorded> removal();
    }

    public HistoryLimits limits() {
        return limits;
    }

    public SentContents sent() {
        return sent;
    }

    /// Applies one commit.
    ///
    /// @throws UnknownFormat if a newer version wrote the command; the catalog is then unchanged. Other invalid
    ///     commands cause no exception
    public Applied apply(long logIndex, Bytes command) {
        int format = CommandCodec.formatOf(command);
        if (logIndex > appliedIndex() && format > CommandCodec.FORMAT) {
            throw new UnknownFormat(logIndex, format, CommandCodec.FORMAT);
        }
        if (format > 1 && read(View::format) < format) {
            commit(new OrderedStore.Batch().put(Keys.FORMAT, Bytes.wrap(new byte[] {(byte) format})), summary);
        }
        CommandCodec.@Nullable Decoded decoded =
                CommandCodec.decoded(command, sent).orElse(null);
        @Nullable Command known = decoded == null ? null : decoded.command();
        Map<Digest, Bytes> contents = decoded == null ? Map.of() : decoded.contents();
        Optional<OperationId> operation = known instanceof Command.Propose(Proposal proposal)
                ? Optional.of(proposal.operation())
                : Optional.empty();
        Decided decided =
                logIndex <= appliedIndex() ? Decided.nothing(Result.REPEATED) : decide(logIndex, known, command);
        return new Applied(
                logIndex,
                operation,
                decided.result,
                decided.answer.checksum(),
                decided.answer.outcomes(),
                decided.touched,
                decided.entries,
                decided.emptied,
                contents,
                decided.superseded);
    }

    private record Decided(
            Result result,
            Operations.Answer answer,
            Set<EntryId> touched,
            Map<EntryId, Entry> entries,
            Set<EntryId> emptied,
            List<Applied.Superseded> superseded) {
        static Decided nothing(Result result) {
            return new Decided(result, Operations.Answer.NONE, Set.of(), Map.of(), Set.of(), List.of());
        }
    }

    private Decided decide(long logIndex, @Nullable Command command, Bytes bytes) {
        return switch (command) {
            case null -> {
                advance(logIndex);
                yield Decided.nothing(Result.UNREADABLE);
            }
            case Command.Propose(Proposal proposal) -> propose(logIndex, proposal, Receipt.checksum(bytes));
            case Command.PermitReplacement(NodeId node, StoreId old) -> {
                OrderedStore.Batch batch = new OrderedStore.Batch().put(Keys.lostStore(node, old), Bytes.EMPTY);
                commit(batch, summary.at(logIndex));
                yield Decided.nothing(Result.APPLIED);
            }
            case Command.Invite invite -> {
                commit(Admissions.invite(store.records(), invite), summary.at(logIndex));
                yield Decided.nothing(Result.APPLIED);
            }
            case Command.UseOwnerNumbers() -> {
                // Before the applied index: whoever has waited for that must see it.
                hasOwnerNumbers = true;
                commit(new OrderedStore.Batch().put(Keys.OWNER_NUMBERS, Bytes.EMPTY), summary.at(logIndex));
                yield Decided.nothing(Result.APPLIED);
            }
            case Command.StepRemoval step -> {
                commit(VoterRemoval.apply(store.records(), step, logIndex), summary.at(logIndex));
                yield Decided.nothing(Result.APPLIED);
            }
            case Command.ChangeHistory(HistoryCommand history) -> {
                changeHistory(logIndex, history);
                yield Decided.nothing(Result.APPLIED);
            }
            case Command.Admit admit -> {
                commit(Admissions.admit(store.records(), admit), summary.at(logIndex));
                yield Decided.nothing(Result.APPLIED);
            }
        };
    }

    private void changeHistory(long logIndex, HistoryCommand command) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        ErasureRules erasure = new ErasureRules(store.records(), batch, logIndex);
        Summary after = summary.at(logIndex);
        switch (command) {
            case HistoryCommand.BeginPeriod begin ->
                bounds.beginPeriod(begin, new StoreView(store.records(), summary), batch);
            case HistoryCommand.OrderErasure order -> erasure.order(order);
            case HistoryCommand.EraseRecords part -> after = erasure.erase(part, after, bounds, journal);
            case HistoryCommand.ConfirmErasure confirmation -> erasure.confirm(confirmation);
        }
        commit(batch, after);
    }

    private Decided propose(long logIndex, Proposal proposal, long checksum) {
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
            return new Decided(result, known, Set.of(), Map.of(), Set.of(), List.of());
        }
        Draft draft = new Draft(records, summary);
        HistoryRecord.Signature signature = new HistoryRecord.Signature(operation.node(), proposal.clockMillis());
        List<Outcome> outcomes = new ArrayList<>();
        for (Change change : proposal.changes()) {
            Revision now = new Revision(logIndex, outcomes.size());
            draft.begin(now, signature, change.first() instanceof Change.Put put ? put.marks() : Set.of());
            outcomes.add(Rules.decide(draft, operation.node(), now, change));
        }
        Operations.Answer answer = new Operations.Answer(checksum, outcomes);
        before.write(batch, proposal, answer);
        Set<EntryId> touched = draft.touched();
        Summary after = draft.write(logIndex, touched, batch, bounds);
        bounds.resized(summary, after, batch);
        Journal.Extent extent = journal.write(
                new Journal.Lines(logIndex, signature, proposal.person(), draft.differences(touched, batch)),
                records,
                batch,
                after);
        commit(batch, after.with(extent));
        return new Decided(result, answer, touched, draft.changed(), emptied(proposal, draft), draft.superseded());
    }

    /// A deletion names the directories that are deleted with its entry, the outermost first.
    private static Set<EntryId> emptied(Proposal proposal, Tree after) {
        return proposal.changes().stream()
                .flatMap(change ->
                        change instanceof Change.Conditional conditional && change.first() instanceof Change.Delete
                                ? conditional.expected().stream().limit(1)
                                : Stream.empty())
                .flatMap(expected -> expected.entry().stream())
                .distinct()
                .filter(id -> Optional.ofNullable(after.entry(id))
                        .filter(entry -> entry.content().isDirectory())
                        .isPresent())
                .collect(Collectors.toSet());
    }

    /// Advances the applied index past a log entry that is not a command.
    public void advance(long logIndex) {
        if (logIndex > appliedIndex()) {
            commit(new OrderedStore.Batch(), summary.at(logIndex));
        }
    }

    private void commit(OrderedStore.Batch batch, Summary after) {
        batch.put(Keys.SUMMARY, after.encode());
        bounds.thinned().writeTo(batch);
        Lock writing = lock.writeLock();
        writing.lock();
        try {
            store.commit(batch);
            summary = after;
        } finally {
            writing.unlock();
        }
    }

    /// The last applied log index; 0 before the first. Any thread.
    public long appliedIndex() {
        return summary.appliedIndex();
    }

    /// Whether [Command.UseOwnerNumbers] was applied. Any thread; takes no lock.
    public boolean hasOwnerNumbers() {
        return hasOwnerNumbers;
    }

    private void readOwnerNumbers() {
        hasOwnerNumbers = store.records().get(Keys.OWNER_NUMBERS) != null;
    }

    /// Reads a consistent state. Any thread. Commits wait for the reader, so it must be brief and must not block;
    /// see [#walk].
    public <T extends @Nullable Object> T read(Function<View, T> reader) {
        Lock reading = lock.readLock();
        reading.lock();
        try {
            return reader.apply(new StoreView(store.records(), summary));
        } finally {
            reading.unlock();
        }
    }

    /// Like [#read], for a slow reader: commits continue meanwhile, and the reader does not see them.
    public <T extends @Nullable Object> T walk(Function<View, T> reader) {
        Summary now;
        OrderedStore.Pin pin;
        Lock reading = lock.readLock();
        reading.lock();
        try {
            now = summary;
            pin = store.pin();
        } finally {
            reading.unlock();
        }
        try (pin) {
            return reader.apply(new StoreView(new CachedEntries(pin), now));
        }
    }

    /// Roughly the size of the file that [Pinned#writeTo] would write. Any thread; takes no lock.
    public long estimatedSnapshotBytes() {
        return SnapshotFile.estimatedBytes(summary);
    }

    /// Pins the current state without copying it. Call on the applying thread.
    public Pinned pin() {
        return new Pinned(summary.appliedIndex(), store.pin());
    }

    /// The catalog at one log index, unaffected by later commits.
    public static final class Pinned implements AutoCloseable {
        private final long appliedIndex;
        private final OrderedStore.Pin pin;

        private Pinned(long appliedIndex, OrderedStore.Pin pin) {
            this.appliedIndex = appliedIndex;
            this.pin = pin;
        }

        public long appliedIndex() {
            return appliedIndex;
        }

        /// Writes the state to a file for [#install]. The caller makes the file durable. Any thread.
        public void writeTo(Path file) throws IOException {
            SnapshotFile.write(file, pin);
        }

        @Override
        public void close() {
            pin.close();
        }
    }

    /// Replaces the catalog by the state in a file from [Pinned#writeTo], durably. Call on the applying thread.
    /// Readers see the previous state while the file is loaded.
    ///
    /// @param logIndex the log index of the snapshot, at least the applied index in the file
    /// @throws IOException if the file is damaged, has another format or is newer than `logIndex`; the catalog is
    ///     then unchanged
    public void install(Path file, long logIndex) throws IOException {
        SnapshotFile snapshot = SnapshotFile.verified(file);
        if (snapshot.summary().appliedIndex() > logIndex) {
            throw new IOException("snapshot of index " + snapshot.summary().appliedIndex() + " offered as one of "
                    + logIndex + ": " + file);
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
        Lock writing = lock.writeLock();
        writing.lock();
        try {
            replacement.run();
            readOwnerNumbers();
            summary = installed;
            bounds = new HistoryBounds(limits, store.records());
            journal = new Journal(bounds);
        } finally {
            writing.unlock();
        }
    }

    /// Makes all applied commits durable without the log. Any thread.
    public void flush() throws IOException {
        store.flush();
    }

    @Override
    public void close() {
        installing.lock();
        Lock writing = lock.writeLock();
        writing.lock();
        try {
            store.close();
        } finally {
            writing.unlock();
            installing.unlock();
        }
    }
}
