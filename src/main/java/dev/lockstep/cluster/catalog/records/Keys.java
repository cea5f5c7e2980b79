package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Builds and parses the keys of the catalog's records. The first byte of a key identifies the kind of record.
public final class Keys {
    public static final Bytes SUMMARY = Bytes.utf8("a");
    public static final byte CHILD = 'c';
    public static final byte ENTRY = 'e';
    /// The key that stores the newest log format that any applied command has used.
    public static final Bytes FORMAT = Bytes.utf8("f");
    public static final byte INVITATION = 'i';
    /// The key prefix of the admission records. Each record holds the id of the state directory with which a node
    /// was admitted to the cluster.
    static final byte ADMITTED = 'j';
    public static final byte JOURNAL = 'n';
    static final byte OPERATIONS = 'o';
    static final byte LOST_STORE = 'p';
    static final Bytes REMOVAL = Bytes.utf8("m");
    /// This key exists if the cluster replicates owners by numeric id.
    public static final Bytes OWNER_NUMBERS = Bytes.utf8("s");
    /// The key of the log index at which the cluster began to record all owners and directory bits.
    public static final Bytes OWNERS_SINCE = Bytes.utf8("O");
    /// The key that stores which extended attributes the cluster replicates. It is absent if there are none.
    public static final Bytes EXTENDED_ATTRIBUTES = Bytes.utf8("v");

    /// The key prefixes of a [HeldLock] and of a [LockRun]. The path of the lock follows.
    public static final byte LOCK = 'L';

    public static final byte LOCK_RUN = 'R';

    /// The key prefix of a [ClusterCredential]. The digest of the secret follows.
    public static final byte CREDENTIAL = 'C';

    /// The key of the id of the last [Command.NoteRecovery].
    public static final Bytes RECOVERY = Bytes.utf8("E");

    /// The key prefix of the log indexes of [Command.NoteMarks].
    public static final byte MARK = 'M';

    private static final byte THINNING = 'T';

    private static final byte DELETED_DIRECTORY = 'D';

    static final byte ANSWER = 'w';
    public static final byte CONFLICT_COPY = 'x';
    /// The key prefix of the index of deleted entries, sorted by their last path.
    public static final byte DELETED = 'd';
    /// The key prefix of the history records of old file versions, sorted by entry.
    public static final byte HISTORY = 'h';
    /// The key prefix of the records that describe the current revision of each entry.
    public static final byte LATEST = 'l';
    /// The key prefix that marks an entry as removed from the catalog because of an ignore rule. Such a key is
    /// deleted together with the history record of that removal.
    static final byte RELEASED = 'r';
    /// The key prefix of the index that sorts old file versions by when they were replaced or deleted.
    public static final byte SUPERSEDED = 't';

    /// The key prefix of an index that is sorted by path. The index lists the file versions that exist only in
    /// the history, such as reverted local changes.
    public static final byte LOSER = 'u';

    public static final Bytes PEAKS = Bytes.utf8("g");

    /// The key under which `ThinnedHistory` stores the size and boundaries of the older part of the history.
    public static final Bytes THINNED = Bytes.utf8("k");

    public static final Bytes ERASURE_PROGRESS = Bytes.utf8("q");

    /// The key prefix of the [Erasure] records, sorted by the log index at which each erasure started.
    public static final byte ERASURE = 'y';

    private static final int REVISION_BYTES = Long.BYTES + Integer.BYTES;

    private Keys() {}

    public static Bytes entry(EntryId id) {
        return ofId(ENTRY, id);
    }

    public static Bytes deletedDirectory(int slot) {
        return ofId(DELETED_DIRECTORY, new EntryId(slot));
    }

    public static Bytes conflictCopy(EntryId id) {
        return ofId(CONFLICT_COPY, id);
    }

    public static Bytes child(CatalogName catalogName) {
        Bytes name = catalogName.name().bytes();
        return Bytes.wrap(ByteBuffer.allocate(1 + Long.BYTES + name.size())
                .put(CHILD)
                .putLong(catalogName.parent().value())
                .put(name.unsafeArray())
                .array());
    }

    public static CatalogName catalogName(Bytes childKey) {
        long parent = childKey.buffer().getLong(1);
        return new CatalogName(new EntryId(parent), new Name(childKey.slice(1 + Long.BYTES, childKey.size())));
    }

    /// Returns the start of the key range of a directory's children.
    public static Bytes firstChild(EntryId parent) {
        return ofId(CHILD, parent);
    }

    /// Returns the exclusive end of the key range of a directory's children.
    public static Bytes afterChildren(EntryId parent) {
        return ofId(CHILD, new EntryId(parent.value() + 1));
    }

    /// Returns the start of the key range of the children whose names start with `beginning`.
    public static Bytes firstChild(EntryId parent, Bytes beginning) {
        return firstChild(parent).concat(beginning);
    }

    /// Returns the exclusive end of the key range of the children whose names start with `beginning`.
    ///
    /// @param beginning a name prefix whose last byte is not 0xff
    public static Bytes afterChildren(EntryId parent, Bytes beginning) {
        byte[] after = firstChild(parent, beginning).toArray();
        after[after.length - 1]++;
        return Bytes.wrap(after);
    }

    static Bytes operations(NodeId node) {
        return ofNode(OPERATIONS, node, 0);
    }

    public static Bytes invitation(Digest secret) {
        return first(INVITATION).concat(secret.bytes());
    }

    public static Bytes admitted(NodeId node) {
        return ofNode(ADMITTED, node, 0);
    }

    public static Bytes lostStore(NodeId node, StoreId store) {
        return firstLostStore(node).concat(Bytes.utf8(store.value()));
    }

    public static StoreId lostStore(Bytes key) {
        String text = new String(key.unsafeArray(), StandardCharsets.US_ASCII);
        return new StoreId(text.substring(text.indexOf(0) + 1));
    }

    /// Returns the start of the key range that lists the replaced state directories of a node. A zero byte
    /// follows the node name, so the range for `web1` excludes `web10`.
    public static Bytes firstLostStore(NodeId node) {
        return ofNode(LOST_STORE, node, 1);
    }

    /// Returns the exclusive end of the key range that lists the replaced state directories of a node.
    public static Bytes afterLostStores(NodeId node) {
        byte[] key = ofNode(LOST_STORE, node, 1).unsafeArray();
        key[key.length - 1] = 1;
        return Bytes.wrap(key);
    }

    /// Returns the key under which the outcomes of a proposal are stored. The keys form a ring buffer with
    /// [Operations#WINDOW] slots per node, so new outcomes overwrite the oldest outcomes.
    static Bytes answer(NodeId node, long sequence) {
        byte[] key = ofNode(ANSWER, node, 2).unsafeArray();
        key[key.length - 1] = (byte) (sequence % Operations.WINDOW);
        return Bytes.wrap(key);
    }

    // --- history ---

    public static Bytes released(EntryId id) {
        return ofId(RELEASED, id);
    }

    public static Bytes latest(EntryId id) {
        return ofId(LATEST, id);
    }

    public static Bytes history(EntryId id, Revision revision) {
        ByteBuffer key = ByteBuffer.allocate(1 + Long.BYTES + REVISION_BYTES);
        key.put(HISTORY).putLong(id.value());
        return Bytes.wrap(put(key, revision).array());
    }

    /// Returns the key that stores where one stage of `ImageThinning` continues in the history of an entry.
    public static Bytes thinning(EntryId id, int stage) {
        return ofId(THINNING, id).concat(Bytes.wrap(new byte[] {(byte) stage}));
    }

    public static Bytes mark(long logIndex) {
        return first(MARK).concat(Bytes.ofLong(logIndex));
    }

    public static long markIndex(Bytes key) {
        return key.buffer().getLong(1);
    }

    public static Bytes firstHistory(EntryId id) {
        return ofId(HISTORY, id);
    }

    public static Bytes afterHistory(EntryId id) {
        return ofId(HISTORY, new EntryId(id.value() + 1));
    }

    /// Extracts the entry id from a [#history] or [#superseded] key. Both kinds end with an entry id and a
    /// revision.
    public static EntryId historyEntry(Bytes key) {
        return new EntryId(key.buffer().getLong(key.size() - REVISION_BYTES - Long.BYTES));
    }

    public static Revision historyRevision(Bytes key) {
        return revision(key, key.size() - REVISION_BYTES);
    }

    public static Bytes superseded(Revision by, EntryId id, Revision revision) {
        ByteBuffer key = ByteBuffer.allocate(1 + REVISION_BYTES + Long.BYTES + REVISION_BYTES);
        put(key.put(SUPERSEDED), by).putLong(id.value());
        return Bytes.wrap(put(key, revision).array());
    }

    /// Returns whether two [#superseded] keys name the same change of the same entry. Only a deletion has two such
    /// keys: first that of the deleted version, and then its own.
    public static boolean isSupersededTogether(Bytes one, Bytes other) {
        int end = 1 + REVISION_BYTES + Long.BYTES;
        return one.size() == other.size() && Arrays.equals(one.unsafeArray(), 0, end, other.unsafeArray(), 0, end);
    }

    public static long supersededIndex(Bytes key) {
        return revision(key, 1).logIndex();
    }

    /// Returns the key with which a deleted entry, or a version that exists only in the history, can be found by
    /// its path.
    ///
    /// @param kind [#DELETED] or [#LOSER]
    public static Bytes atPath(byte kind, RelativePath path, Revision at, EntryId id) {
        Bytes first = firstAtPath(kind, path);
        ByteBuffer key = ByteBuffer.allocate(first.size() + REVISION_BYTES + Long.BYTES);
        put(key.put(first.unsafeArray()), at).putLong(id.value());
        return Bytes.wrap(key.array());
    }

    /// Returns the start of the key range that contains all [#atPath] keys for `path`. A zero byte terminates the
    /// path in these keys. No file name contains a zero byte, so the range excludes all other paths.
    public static Bytes firstAtPath(byte kind, RelativePath path) {
        return ofPath(kind, ShortenedPath.of(path), (byte) 0);
    }

    public static Bytes afterAtPath(byte kind, RelativePath path) {
        return ofPath(kind, ShortenedPath.of(path), (byte) 1);
    }

    /// Returns the exclusive end of the [#atPath] keys at and below the directory of a path.
    ///
    /// @param firstAtPath the result of [#firstAtPath]
    public static Bytes afterDirectoryOf(Bytes firstAtPath) {
        int slash = firstAtPath.size() - 1;
        while (slash > 0 && firstAtPath.at(slash) != '/') {
            slash--;
        }
        byte[] after = Arrays.copyOf(firstAtPath.unsafeArray(), slash + 1);
        after[slash]++;
        return Bytes.wrap(after);
    }

    /// Returns the start of the key range of the entries that were deleted below a directory.
    public static Bytes firstDeletedBelow(RelativePath directory) {
        return directory.isRoot() ? first(DELETED) : ofPath(DELETED, directory, (byte) '/');
    }

    public static Bytes afterDeletedBelow(RelativePath directory) {
        return directory.isRoot() ? after(DELETED) : ofPath(DELETED, directory, (byte) ('/' + 1));
    }

    private static Bytes ofPath(byte kind, RelativePath path, byte end) {
        Bytes slashed = path.toBytes();
        return Bytes.wrap(ByteBuffer.allocate(1 + slashed.size() + 1)
                .put(kind)
                .put(slashed.unsafeArray())
                .put(end)
                .array());
    }

    public static RelativePath deletedPath(Bytes key) {
        return RelativePath.of(key.slice(1, key.size() - Long.BYTES - REVISION_BYTES - 1));
    }

    private static ByteBuffer put(ByteBuffer key, Revision revision) {
        return key.putLong(revision.logIndex()).putInt(revision.position());
    }

    private static Revision revision(Bytes key, int at) {
        return new Revision(key.buffer().getLong(at), key.buffer().getInt(at + Long.BYTES));
    }

    // --- journal ---

    /// @param number the position of the journal record within its commit
    public static Bytes journal(long logIndex, int number) {
        return Bytes.wrap(put(ByteBuffer.allocate(1 + REVISION_BYTES).put(JOURNAL), new Revision(logIndex, number))
                .array());
    }

    public static long journalIndex(Bytes key) {
        return key.buffer().getLong(1);
    }

    /// Extracts the log index, and the position within the commit, from the key of a journal record.
    public static Revision journalPosition(Bytes key) {
        return revision(key, 1);
    }

    public static Bytes erasure(long logIndex) {
        return first(ERASURE).concat(Bytes.ofLong(logIndex));
    }

    public static long erasureIndex(Bytes key) {
        return key.buffer().getLong(1);
    }

    // --- ranges and ids ---

    /// Returns the smallest key that sorts after the given key.
    public static Bytes successor(Bytes key) {
        return Bytes.wrap(Arrays.copyOf(key.unsafeArray(), key.size() + 1));
    }

    public static Bytes first(byte kind) {
        return Bytes.wrap(new byte[] {kind});
    }

    public static Bytes after(byte kind) {
        return Bytes.wrap(new byte[] {(byte) (kind + 1)});
    }

    public static EntryId id(Bytes value) {
        return new EntryId(value.buffer().getLong(value.size() - Long.BYTES));
    }

    public static Bytes value(EntryId id) {
        return Bytes.ofLong(id.value());
    }

    private static Bytes ofId(byte kind, EntryId id) {
        return Bytes.wrap(ByteBuffer.allocate(1 + Long.BYTES)
                .put(kind)
                .putLong(id.value())
                .array());
    }

    private static Bytes ofNode(byte kind, NodeId node, int moreBytes) {
        byte[] name = node.value().getBytes(StandardCharsets.US_ASCII);
        return Bytes.wrap(ByteBuffer.allocate(1 + name.length + moreBytes)
                .put(kind)
                .put(name)
                .array());
    }
}
