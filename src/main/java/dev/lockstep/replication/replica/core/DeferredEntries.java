package dev.lockstep.replication.replica.core;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.replication.order.DirectoriesAbove;
import dev.lockstep.replication.reconcile.Arrivals;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The entries of the [Backlog] that do not fit into memory, sorted by their revisions. They still have to be
/// written to the folder, but reconciliation ignores them for now. They are stored in the [Workspace], so their
/// number is unlimited.
///
/// A cursor moves over the entries and loads them back into memory in batches. One sweep of the cursor is called
/// a pass. `BacklogWindow` decides when the cursor moves. Only the control loop uses this class.

public final class DeferredEntries {
    private static final Codec<Position> POSITION = new Codec<>(
            (out, at) -> {
                Codec.REVISION.writer().accept(out, at.revision());
                Codec.ENTRY.writer().accept(out, at.id());
            },
            in -> new Position(
                    Codec.REVISION.reader().apply(in), Codec.ENTRY.reader().apply(in)));
    private static final Codec<InDirectory> IN_DIRECTORY = new Codec<>(
            (out, at) -> {
                Codec.putSigned(out, at.directory());
                POSITION.writer().accept(out, at.position());
            },
            in -> new InDirectory((int) Codec.getSigned(in), POSITION.reader().apply(in)));
    private static final Codec<Deferred> DEFERRED = new Codec<>(DeferredEntries::write, DeferredEntries::read);
    private static final int REASON_BYTES_MAX = 1024;

    private final SpillingMap<Position, Deferred> inOrder;
    private final SpillingMap<EntryId, Revision> revisions;
    /// The directories that contain deferred files which have yet to be loaded back into memory. They are grouped
    /// by the node that proposed the files.
    private final Map<Optional<NodeId>, DirectoriesAbove<RelativePath>> predecessors = new HashMap<>();

    /// The deferred entries that are in ordered directories.
    private final SpillingSet<InDirectory> ordered;
    /// The position after which the next entries are loaded from disk; null once the last entry has been loaded.
    private @Nullable Position cursor;
    private final LowestIndex placeable = new LowestIndex();
    private final LowestIndex refused = new LowestIndex();

    /// The log indexes of the deferred entries that have to be written to the folder before later deletions may
    /// run.
    private final LowestIndex arriving = new LowestIndex();

    private long awaited;

    /// The sort key of a deferred entry.
    ///
    /// @param revision the log position of the entry's last change, see [CommitPositions]
    public record Position(Revision revision, EntryId id) implements Comparable<Position> {
        static final Position START = new Position(Revision.NONE, EntryId.ROOT);

        @Override
        public int compareTo(Position other) {
            int order = revision.compareTo(other.revision);
            return order != 0 ? order : id.compareTo(other.id);
        }

        private Position before() {
            return new Position(revision, new EntryId(id.value() - 1));
        }
    }

    private record InDirectory(int directory, Position position) implements Comparable<InDirectory> {
        @Override
        public int compareTo(InDirectory other) {
            int order = Integer.compare(directory, other.directory);
            return order != 0 ? order : position.compareTo(other.position);
        }
    }

    /// The kinds of later changes that have to wait until an entry is written to the folder.
    public enum Followers {
        NONE,
        /// Only later deletions wait for the entry. This value is used if the entry is a symlink.
        DELETIONS,
        /// Later deletions and symlinks wait until the entry is written to the folder, see [Arrivals#isLacking].
        DELETIONS_AND_SYMLINKS;

        private static final List<Followers> ALL = List.of(values());

        /// @param entry the catalog entry, or null if it was deleted
        public static Followers of(@Nullable Entry entry, @Nullable IndexRecord record) {
            return Arrivals.isLacking(entry, record)
                    ? DELETIONS_AND_SYMLINKS
                    : entry != null && entry.content() instanceof Content.Symlink ? DELETIONS : NONE;
        }
    }

    /// A backlog entry that is stored on disk because it does not fit into memory.
    ///
    /// @param since the entry's earliest commit that is not written to the folder. Empty if that commit is
    ///     unknown, because the difference was discovered by a full comparison with the catalog
    /// @param ordered the key of the entry's ordered directory, see [AgreedPaths#orderedKey]
    /// @param refusal the reason why this node cannot write the entry to the folder, or empty if no error is
    ///     known
    public record Deferred(
            Position position,
            Optional<RemoteChange.Since> since,
            Followers followers,
            OptionalInt ordered,
            Optional<Problem> refusal)
            implements RemoteChange {
        Deferred in(OptionalInt directory) {
            return new Deferred(position, since, followers, directory, refusal);
        }

        public EntryId id() {
            return position.id();
        }

        /// Returns the log index of the entry's first commit that is not in the folder; 0 if it is unknown.
        long logIndex() {
            return since.map(RemoteChange.Since::logIndex).orElse(0L);
        }
    }

    /// Tracks a lower bound of a changing collection of log indexes. To save memory, it stores only a count and a
    /// minimum for each range of 256 indexes.
    private static final class LowestIndex {
        private static final int RANGE = 256;

        private final NavigableMap<Long, Counted> ranges = new TreeMap<>();

        private record Counted(long lowest, long count) {}

        private void count(long logIndex, int by) {
            ranges.merge(
                    logIndex / RANGE,
                    new Counted(logIndex, by),
                    (before, _) -> before.count() + by == 0
                            ? null
                            : new Counted(Math.min(before.lowest(), logIndex), before.count() + by));
        }

        /// Returns a log index below every index in the collection, but at least 0. Returns [Long#MAX_VALUE] if
        /// the collection is empty.
        private long before() {
            return ranges.isEmpty()
                    ? Long.MAX_VALUE
                    : Math.max(0, ranges.firstEntry().getValue().lowest() - 1);
        }
    }

    DeferredEntries(Workspace workspace, int memoryMax) {
        this.inOrder = workspace.map(POSITION, DEFERRED, memoryMax);
        this.revisions = workspace.map(Codec.ENTRY, Codec.REVISION, memoryMax);
        this.ordered = workspace.set(IN_DIRECTORY, memoryMax);
    }

    // --- adding and taking ---

    /// Adds an entry. If the cursor is already past the entry, the cursor is moved back so that the entry is not
    /// skipped.
    ///
    /// @param directory the entry's parent directory; empty if later files do not have to wait for the entry
    void addPending(Deferred entry, Optional<RelativePath> directory) {
        add(entry);
        Position before = entry.position().before();
        cursor = cursor == null || before.compareTo(cursor) < 0 ? before : cursor;
        directory.ifPresent(path -> predecessors
                .computeIfAbsent(entry.since().flatMap(RemoteChange.Since::node), _ -> new DirectoriesAbove<>())
                .add(path, path));
    }

    /// Adds an entry that cannot be written to the folder now, without moving the cursor back. The entry is
    /// retried when the cursor next reaches it.
    void add(Deferred entry) {
        Deferred before = remove(entry.id());
        Deferred merged = before != null && before.logIndex() < entry.logIndex()
                ? new Deferred(entry.position(), before.since(), entry.followers(), entry.ordered(), entry.refusal())
                : entry;
        inOrder.put(merged.position(), merged);
        revisions.put(merged.id(), merged.position().revision());
        count(merged, 1);
    }

    /// Removes and returns a deferred entry, or returns null if the entry is not deferred.
    @Nullable
    Deferred remove(EntryId id) {
        Revision revision = revisions.remove(id);
        Deferred entry = revision == null ? null : inOrder.remove(new Position(revision, id));
        if (entry != null) {
            count(entry, -1);
        }
        if (entry != null && isEmpty()) {
            endPass();
        }
        return entry;
    }

    private void count(Deferred entry, int by) {
        awaited += entry.followers() == Followers.DELETIONS_AND_SYMLINKS ? by : 0;
        if (entry.followers() != Followers.NONE && entry.refusal().isEmpty()) {
            arriving.count(entry.logIndex(), by);
        }
        entry.ordered().ifPresent(directory -> {
            InDirectory key = new InDirectory(directory, entry.position());
            if (by > 0) {
                ordered.add(key);
            } else {
                ordered.remove(key);
            }
        });
        (entry.refusal().isPresent() ? refused : placeable).count(entry.logIndex(), by);
    }

    void beginPass() {
        cursor = isEmpty() ? null : Position.START;
    }

    /// Removes and returns up to `limit` entries after the cursor, and advances the cursor.
    List<Deferred> take(int limit) {
        List<Deferred> taken = cursor == null
                ? List.of()
                : inOrder.after(cursor, limit).stream().map(Map.Entry::getValue).toList();
        if (taken.size() < limit) {
            endPass();
        } else {
            cursor = taken.getLast().position();
        }
        taken.forEach(entry -> remove(entry.id()));
        return taken;
    }

    private void endPass() {
        cursor = null;
        predecessors.clear();
    }

    // --- queries ---

    long size() {
        return inOrder.size();
    }

    public boolean isEmpty() {
        return inOrder.isEmpty();
    }

    @Nullable
    Deferred get(EntryId id) {
        Revision revision = revisions.get(id);
        return revision == null ? null : inOrder.get(new Position(revision, id));
    }

    public boolean isPassOver() {
        return cursor == null;
    }

    /// Returns whether the cursor has yet to reach `position`.
    public boolean isAhead(Position position) {
        return cursor != null && position.compareTo(cursor) > 0;
    }

    /// Returns the directories in which files from `node` are still deferred. A file at `position` may have to
    /// wait until those files are written to the folder. Returns empty if the cursor has already passed
    /// `position`.
    public Optional<DirectoriesAbove<RelativePath>> before(Position position, Optional<NodeId> node) {
        return isAhead(position) ? Optional.ofNullable(predecessors.get(node)) : Optional.empty();
    }

    static int key(RelativePath orderedDirectory, boolean isLog) {
        return 2 * orderedDirectory.hashCode() + (isLog ? 1 : 0);
    }

    /// Returns the earliest log, or the earliest other entry, of an ordered directory.
    public Optional<Deferred> firstIn(RelativePath orderedDirectory, boolean isLog) {
        return ordered.after(new InDirectory(key(orderedDirectory, isLog), Position.START), 1).stream()
                .filter(first -> first.directory() == key(orderedDirectory, isLog))
                .findFirst()
                .map(first -> inOrder.get(first.position()));
    }

    public Optional<Deferred> firstIn(RelativePath orderedDirectory) {
        return Stream.of(false, true)
                .flatMap(isLog -> firstIn(orderedDirectory, isLog).stream())
                .min(Comparator.comparing(Deferred::position));
    }

    /// Returns whether a file or symlink that was committed up to `logIndex` is still deferred. Entries that this
    /// node cannot write are ignored.
    public boolean isAnyArriving(long logIndex) {
        return arriving.before() < logIndex;
    }

    boolean isAnyAwaited() {
        return awaited > 0;
    }

    public boolean isAnyRefused() {
        return !refused.ranges.isEmpty();
    }

    public Optional<Problem> refusal(EntryId id) {
        Deferred entry = isAnyRefused() ? get(id) : null;
        return entry == null ? Optional.empty() : entry.refusal();
    }

    /// Returns a log index up to which none of the deferred entries has a commit that is missing from the folder.
    public long placedIndex() {
        return Math.min(placeable.before(), refused.before());
    }

    /// Like [#placedIndex], but ignores the entries that this node cannot write to the folder.
    public long passableIndex() {
        return placeable.before();
    }

    // --- encoding ---

    private static void write(ByteBuffer out, Deferred entry) {
        POSITION.writer().accept(out, entry.position());
        out.putLong(entry.logIndex());
        entry.since().ifPresent(since -> {
            out.putLong(since.nanos());
            put(out, Bytes.utf8(since.node().map(NodeId::value).orElse("")), Short.MAX_VALUE);
        });
        out.put((byte) Followers.ALL.indexOf(entry.followers()));
        out.put((byte) (entry.ordered().isPresent() ? 1 : 0));
        entry.ordered().ifPresent(out::putInt);
        entry.refusal().ifPresent(problem -> {
            RelativePath shown = problem.path();
            while (shown.toBytes().size() > Limits.PATH_BYTES_MAX) {
                shown = shown.parent();
            }
            put(out, shown.toBytes(), Limits.PATH_BYTES_MAX);
            put(out, Bytes.utf8(problem.code().text()), REASON_BYTES_MAX);
            put(out, Bytes.utf8(problem.reason()), REASON_BYTES_MAX);
        });
    }

    private static Deferred read(ByteBuffer in) {
        Position position = POSITION.reader().apply(in);
        long logIndex = in.getLong();
        Optional<RemoteChange.Since> since = logIndex == 0
                ? Optional.empty()
                : Optional.of(new RemoteChange.Since(
                        logIndex,
                        in.getLong(),
                        Optional.of(get(in).toUtf8())
                                .filter(node -> !node.isEmpty())
                                .map(NodeId::new)));
        Followers followers = Followers.ALL.get(in.get());
        OptionalInt ordered = in.get() == 1 ? OptionalInt.of(in.getInt()) : OptionalInt.empty();
        Optional<Problem> refusal = in.hasRemaining()
                ? Optional.of(
                        new Problem(RelativePath.of(get(in)), ErrorCode.parse(get(in).toUtf8()), get(in).toUtf8()))
                : Optional.empty();
        return new Deferred(position, since, followers, ordered, refusal);
    }

    private static void put(ByteBuffer out, Bytes bytes, int sizeMax) {
        int size = Math.min(bytes.size(), sizeMax);
        out.putShort((short) size).put(bytes.unsafeArray(), 0, size);
    }

    private static Bytes get(ByteBuffer in) {
        byte[] bytes = new byte[in.getShort()];
        in.get(bytes);
        return Bytes.wrap(bytes);
    }
}
