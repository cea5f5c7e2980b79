package dev.lockstep.disk.index;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexStore.Write;
import dev.lockstep.disk.owners.Owners;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The folder index, a local database with one record for each file. A record describes the file as it was when
/// it last matched the cluster's catalog. Only the folder's control loop writes to the index, but any thread may
/// read the index.
public final class FolderIndex implements AutoCloseable {
    private static final byte BY_INODE = 'i';
    private static final byte BY_DISK_NAME = 'p';
    private static final byte BY_ENTRY = 'e';
    private static final byte BY_CONTENT = 'c';
    private static final byte SPARE = 's';
    private static final byte PROPOSAL = 'o';
    /// The database key under which a clean shutdown stores the number of records, the total file size, the
    /// [KeyCeilings] and the start of the [NewNames]. They are not stored if the folder has hard links, or several
    /// local files for one name or catalog entry. Every release removes the key at startup, and older ones store
    /// only its first numbers.
    private static final byte[] RECORD_COUNT = {'n'};

    private static final int RECORD_COUNT_BYTES = 3 * Long.BYTES + KeyCeilings.BYTES;
    /// The key that is present once the owners that release 1.2 has left are repaired.
    private static final byte[] OWNERS_REPAIRED = {'r'};

    /// The key of the [AttributeIntent]s of the run in progress.
    private static final byte[] INTENTS = {'t'};

    private static final byte[] NOTHING = {};
    /// The kinds of proposed change. Each kind is stored as its index in this list.
    private static final List<ProposalRecord.Effect> KINDS = List.of(
            ProposalRecord.Effect.PUT,
            ProposalRecord.Effect.MOVE,
            ProposalRecord.Effect.ATTRIBUTES,
            ProposalRecord.Effect.DELETE);
    /// The maximum depth of a path. This limit prevents an endless loop if damaged records form a cycle of
    /// directories.
    private static final int DEPTH_MAX = 4096;

    private static final int PROPOSAL_BYTES = 1 << 15;
    private static final int READ_BATCH = 1024;
    private static final int PREFETCHED_MIN = 16;
    private static final int PENDING_MAX = 512;
    private static final int MOVED_AT_ONCE = 4096;
    /// The three caches divide their share of the heap in sixteenths.
    private static final int CACHE_PART_BYTES = HeapBudget.INDEX_CACHE.bytes() / 16;

    private final IndexStore store;

    private @Nullable Workspace workspace;
    private final KeyCeilings ceilings = new KeyCeilings();
    private final NewNames newNames = new NewNames();
    private final List<Write> pending = new ArrayList<>();
    private final LruCache<Inode, IndexRecord> records =
            new LruCache<>(this::load, 10 * CACHE_PART_BYTES, _ -> Inode.HEAP_BYTES, IndexRecord::heapBytes);
    private final LookupTable<DiskName> diskNames = new LookupTable<>(
            new LruCache<>(
                    diskName -> newNames.mayInclude(diskName) ? readInode(diskNameKey(diskName)) : null,
                    4 * CACHE_PART_BYTES,
                    diskName -> 2 * Inode.HEAP_BYTES + diskName.name().heapBytes(),
                    _ -> Inode.HEAP_BYTES),
            FolderIndex::diskNameKey,
            pending);
    private final LookupTable<EntryId> mains = new LookupTable<>(
            new LruCache<>(
                    id -> ceilings.mayInclude(id) ? readInode(entryKey(id)) : null,
                    2 * CACHE_PART_BYTES,
                    _ -> 3 * Long.BYTES,
                    _ -> Inode.HEAP_BYTES),
            FolderIndex::entryKey,
            pending);
    private final ByteBuffer encoding = ByteBuffer.allocate(RecordBytes.BYTES_MAX);
    private long entries;
    private long fileBytes;
    private long writes;
    private Consumer<DiskName> directoryNames = _ -> {};
    private final AtomicLong directoryChanges = new AtomicLong();
    /// Whether the index may contain spare records, which describe additional local files for the same catalog
    /// entry. Most folders have no spare records, so the search for them can usually be skipped.
    private volatile boolean hasSpares;
    private volatile boolean hasLinks;

    public FolderIndex(IndexStore store) {
        this.store = store;

        byte[] count = store.get(RECORD_COUNT);
        if (count == null || count.length < RECORD_COUNT_BYTES) {
            store.scan(new byte[] {BY_INODE}, (key, value) -> {
                IndexRecord record = RecordBytes.decode(value);
                entries++;
                fileBytes += record.content().fileBytes();
                ceilings.add(record);
                newNames.add(record.diskName());
                updateFlags(inode(key, 1), record.isSpare());
                return true;
            });
            newNames.begin(0);
            diskNames.begin(countKeys(BY_DISK_NAME));
            mains.begin(countKeys(BY_ENTRY));
        } else {
            ByteBuffer in = ByteBuffer.wrap(count);
            entries = in.getLong();
            fileBytes = in.getLong();
            ceilings.readFrom(in);
            newNames.begin(in.getLong());
            diskNames.begin(entries);
            mains.begin(entries);
        }
        if (count != null) {
            write(List.of(new Write(RECORD_COUNT, null)));
        }
        convertOldNotes();
        recoverIntents();
    }

    private long countKeys(byte table) {
        long[] keys = {0};
        store.scan(new byte[] {table}, (_, _) -> ++keys[0] > 0);
        return keys[0];
    }

    /// Returns whether every record is the one to which its name and its entry id lead. That follows from the
    /// counts, because each key leads to a record that has this key.
    private boolean areKeysUnique() {
        return diskNames.size() == entries && mains.size() == entries;
    }

    /// Moves what release 1.2 has noted beside the records into the records. Each note is converted atomically.
    private void convertOldNotes() {
        store.scan(KindBytes.OLD_NOTES, (key, value) -> {
            FileKind kind = KindBytes.ofOldNote(ByteBuffer.wrap(value));
            pending.add(new Write(key, null));
            names(inode(key, 1)).forEach(record -> putKeepingNames(record.of(kind)));
            write();
            return true;
        });
    }

    private void recoverIntents() {
        byte[] row = store.get(INTENTS);
        if (row == null) {
            return;
        }
        for (AttributeIntent intent : AttributeIntent.decode(row)) {
            IndexRecord record = record(intent.file());
            if (record != null && intent.isOpenFor(record)) {
                putKeepingNames(record.intending(record.diskName(), intent.attributes()));
            }
        }
        write(List.of(new Write(INTENTS, null)));
    }

    /// Stores the number and total size of the recorded files, so that the next start does not have to count
    /// them. Nothing may be written to the index afterwards.
    @Override
    public synchronized void close() {
        ByteBuffer count =
                ByteBuffer.allocate(RECORD_COUNT_BYTES).putLong(entries).putLong(fileBytes);
        ceilings.writeTo(count);
        count.putLong(newNames.latestBirthNanos());
        write(hasSpares || hasLinks || !areKeysUnique() ? List.of() : List.of(new Write(RECORD_COUNT, count.array())));
    }

    private void updateFlags(Inode inode, boolean isSpare) {
        hasSpares |= isSpare;
        hasLinks |= inode.name() != 0;
    }

    /// Returns the on-disk storage for large temporary collections. The first call removes the temporary records
    /// that the previous run has left.
    public synchronized Workspace workspace() {
        if (workspace == null) {
            workspace = new Workspace(store);
        }
        return workspace;
    }

    public void purge() throws IOException {
        store.purge();
    }

    public HistoryNotes historyNotes() {
        return new HistoryNotes(store);
    }

    public ConflictNotes conflicts() {
        return new ConflictNotes(store);
    }

    /// Makes the written records durable. Like a failed write, a failure ends the node.
    public void sync() {
        try {
            store.sync();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    public SyncNotes notes() {
        return new SyncNotes(store);
    }

    public boolean areOwnersRepaired() {
        return store.get(OWNERS_REPAIRED) != null;
    }

    public synchronized void noteOwnersRepaired() {
        write(List.of(new Write(OWNERS_REPAIRED, NOTHING)));
    }

    public synchronized long entries() {
        return entries;
    }

    public synchronized long fileBytes() {
        return fileBytes;
    }

    /// Returns the number of writes to the index so far. Read this number before a sync of the file system, to
    /// know how many writes the sync makes durable.
    public synchronized long writes() {
        return writes;
    }

    /// Returns a counter that increases whenever the record of any directory changes.
    public long directoryChanges() {
        return directoryChanges.get();
    }

    /// Sets the listener for each name that gains or loses the record of a directory. It must not use the index.
    public synchronized void onDirectoryName(Consumer<DiskName> listener) {
        directoryNames = listener;
    }

    private void setName(IndexRecord record, @Nullable Inode file) {
        diskNames.set(record.diskName(), file);
        newNames.add(record.diskName());
        if (record.content().isDirectory()) {
            directoryNames.accept(record.diskName());
        }
    }

    private void count(IndexRecord record) {
        if (record.content().isDirectory()) {
            directoryChanges.incrementAndGet();
        }
    }

    // --- reading ---

    public synchronized @Nullable IndexRecord record(Inode inode) {
        return records.get(inode);
    }

    public synchronized @Nullable IndexRecord at(DiskName diskName) {
        Inode inode = diskNames.get(diskName);
        return inode == null ? null : records.get(inode);
    }

    /// Like [#at(DiskName)], but needs one read less if the name is still recorded for the file that has it on disk.
    public synchronized @Nullable IndexRecord at(DiskName diskName, Inode onDisk) {
        var _ = records.get(onDisk);
        return at(diskName);
    }

    /// @return the record at the path, or null if there is no record; the root never has a record
    public @Nullable IndexRecord at(RelativePath path) {
        IndexRecord record = null;
        for (Name name : path.names()) {
            record = at(new DiskName(record == null ? Inode.ROOT : record.inode(), name));
            if (record == null) {
                return null;
            }
        }
        return record;
    }

    /// Returns the index record of the file that represents a catalog entry, or null if there is none. Records of
    /// additional files for the same entry (spare records) are ignored.
    public synchronized @Nullable IndexRecord main(EntryId id) {
        Inode inode = mains.get(id);
        return inode == null ? null : records.get(inode);
    }

    /// Reads a record into the cache. Its name and its entry id are usually looked up next, so they are cached too.
    private @Nullable IndexRecord load(Inode inode) {
        return rememberKeys(ceilings.mayInclude(inode) ? readRecord(inode) : null);
    }

    /// Caches the keys of a current record if they certainly lead to it, and returns the record.
    private @Nullable IndexRecord rememberKeys(@Nullable IndexRecord record) {
        if (record != null && areKeysUnique()) {
            diskNames.remember(record.diskName(), record.inode());
            mains.remember(record.id(), record.inode());
        }
        return record;
    }

    private @Nullable IndexRecord readRecord(Inode inode) {
        byte[] value = store.get(key(BY_INODE, inode));
        return value == null ? null : RecordBytes.decode(value);
    }

    private @Nullable Inode readInode(byte[] key) {
        byte[] value = store.get(key);
        return value == null ? null : inode(value, 0);
    }

    /// Like [#main], for many entries in one call. Entries without a record are omitted. Does not fill the caches.
    public Map<EntryId, IndexRecord> mains(Collection<EntryId> ids) {
        write();
        List<byte[]> entryKeys = ids.stream().map(FolderIndex::entryKey).toList();
        List<byte[]> keys = new ArrayList<>();
        store.getAll(entryKeys).forEach(inode -> keys.add(key(BY_INODE, inode(inode, 0))));
        Map<EntryId, IndexRecord> found = new HashMap<>();
        for (byte[] value : store.getAll(keys)) {
            IndexRecord record = RecordBytes.decode(value);
            found.put(record.id(), record);
        }
        return found;
    }

    /// Reads the records of entries into the caches. That pays only if their ids are mostly adjacent, as they are
    /// in a tree that was copied, so nothing happens otherwise.
    public synchronized void prefetch(Collection<EntryId> ids) {
        List<EntryId> unknown = ids.stream()
                .filter(id -> ceilings.mayInclude(id) && !mains.isCached(id))
                .sorted()
                .toList();
        long adjacent = IntStream.range(1, unknown.size())
                .filter(i -> unknown.get(i).value() - unknown.get(i - 1).value() == 1)
                .count();
        if (adjacent < PREFETCHED_MIN || 4 * adjacent < 3L * unknown.size() || !areKeysUnique()) {
            return;
        }
        for (IndexRecord record : mains(unknown).values()) {
            records.prime(record.inode(), record);
            var _ = rememberKeys(record);
        }
    }

    /// Returns all index records for a catalog entry. These are the main record, and a spare record for each
    /// additional local file that represents the same entry.
    public List<IndexRecord> of(EntryId id) {
        List<IndexRecord> all =
                new ArrayList<>(hasSpares ? found(key(SPARE, id.value()), Integer.MAX_VALUE) : List.of());
        IndexRecord main = main(id);
        if (main != null) {
            all.add(main);
        }
        return all;
    }

    public List<IndexRecord> below(Inode directory) {
        List<IndexRecord> below = new ArrayList<>();
        below(directory, below::add);
        return below;
    }

    /// @param visitor receives one record at a time, and returns false to stop the iteration
    public void below(Inode directory, Predicate<IndexRecord> visitor) {
        List<byte[]> keys = new ArrayList<>();
        scan(key(BY_DISK_NAME, directory), (_, value) -> {
            keys.add(key(BY_INODE, inode(value, 0)));
            return keys.size() < READ_BATCH || visit(keys, visitor);
        });
        boolean _ = visit(keys, visitor);
    }

    /// A cursor over the records of a directory's children, in the order of their names. Fills the caches, for a
    /// caller that changes the records.
    public Cursor<IndexRecord> children(Inode directory) {
        return new Cursor<>((last, limit) -> children(directory, last, limit));
    }

    private synchronized List<IndexRecord> children(Inode directory, @Nullable IndexRecord last, int limit) {
        byte[] prefix = key(BY_DISK_NAME, directory);
        List<byte[]> keys = new ArrayList<>();
        write();
        store.scan(prefix, last == null ? prefix : IndexStore.successor(diskNameKey(last.diskName())), (_, value) -> {
            keys.add(key(BY_INODE, inode(value, 0)));
            return keys.size() < limit;
        });
        List<IndexRecord> children = store.getAll(keys).stream()
                .map(RecordBytes::decode)
                .sorted(Comparator.comparing(record -> record.diskName().name()))
                .toList();
        for (IndexRecord child : children) {
            records.prime(child.inode(), child);
            diskNames.remember(child.diskName(), child.inode());
            var _ = rememberKeys(child);
        }
        return children;
    }

    /// Like [#below(Inode, Predicate)], without reading the records.
    public void filesBelow(Inode directory, Predicate<Inode> visitor) {
        scan(key(BY_DISK_NAME, directory), (_, value) -> visitor.test(inode(value, 0)));
    }

    /// Passes the names of a directory's children to the visitor, without reading their records.
    public void namesBelow(Inode directory, Consumer<Name> visitor) {
        byte[] prefix = key(BY_DISK_NAME, directory);
        scan(prefix, (key, _) -> {
            visitor.accept(new Name(Bytes.wrap(Arrays.copyOfRange(key, prefix.length, key.length))));
            return true;
        });
    }

    /// Returns the record for a name, like [#at(DiskName)]. This method reads the database directly, so it does
    /// not see buffered writes. Does not fill the caches.
    public @Nullable IndexRecord storedAt(DiskName diskName) {
        Inode inode = readInode(diskNameKey(diskName));
        return inode == null ? null : readRecord(inode);
    }

    public Cursor<IndexRecord> all() {
        return new Cursor<>((last, limit) -> recordsBetween(last == null ? Inode.ROOT : last.inode(), null, limit));
    }

    private boolean visit(List<byte[]> keys, Predicate<IndexRecord> visitor) {
        List<byte[]> values = store.getAll(keys);
        keys.clear();
        return values.stream().map(RecordBytes::decode).allMatch(visitor);
    }

    private void scan(byte[] prefix, BiPredicate<byte[], byte[]> visitor) {
        write();
        store.scan(prefix, visitor);
    }

    public boolean holdsAny(Inode directory) {
        write();
        return store.hasAny(key(BY_DISK_NAME, directory));
    }

    /// Returns false if no recorded file has several names.
    public boolean mayHaveLinks() {
        return hasLinks;
    }

    /// Returns the records of a file, one for each of its hard links.
    public List<IndexRecord> names(Inode file) {
        if (!hasLinks) {
            IndexRecord only = record(new Inode(file.device(), file.number(), file.birthNanos(), 0));
            return only == null ? List.of() : List.of(only);
        }
        List<IndexRecord> names = new ArrayList<>();
        byte[] prefix = key(BY_INODE, file.device(), file.number(), file.birthNanos());
        scan(prefix, (_, value) -> names.add(RecordBytes.decode(value)));
        return names;
    }

    /// Returns the records of the files that have this inode number on a disk.
    public List<IndexRecord> numbered(long device, long number) {
        List<IndexRecord> found = new ArrayList<>();
        scan(key(BY_INODE, device, number), (_, value) -> found.add(RecordBytes.decode(value)));
        return found;
    }

    public List<IndexRecord> byContent(Digest digest, int limit) {
        return found(contentPrefix(digest), limit);
    }

    private List<IndexRecord> found(byte[] prefix, int limit) {
        List<IndexRecord> found = new ArrayList<>();
        scan(prefix, (key, _) -> {
            IndexRecord record = record(inode(key, prefix.length));
            if (record != null) {
                found.add(record);
            }
            return found.size() < limit;
        });
        return found;
    }

    public void forEach(Consumer<IndexRecord> visitor) {
        scan(new byte[] {BY_INODE}, (_, value) -> {
            visitor.accept(RecordBytes.decode(value));
            return true;
        });
    }

    /// Returns the next records in the order of [#forEach]. Does not fill the caches.
    ///
    /// @param after the key of the last record that the caller has read, which may have been removed since;
    ///     [Inode#ROOT] to start at the beginning
    /// @param last the key of the last record to return, or null for no upper bound
    public List<IndexRecord> recordsBetween(Inode after, @Nullable Inode last, int limit) {
        write();
        byte[] end = last == null ? new byte[] {BY_INODE + 1} : key(BY_INODE, last);
        List<IndexRecord> found = new ArrayList<>();
        store.scan(
                new byte[] {BY_INODE},
                IndexStore.successor(key(BY_INODE, after)),
                (key, value) -> Arrays.compareUnsigned(key, end) <= 0
                        && found.add(RecordBytes.decode(value))
                        && found.size() < limit);
        return found;
    }

    /// Returns the path of a file according to the index. The file may have been moved on disk since it was
    /// recorded.
    ///
    /// @return null if one of the file's ancestor directories has no record
    public @Nullable RelativePath path(IndexRecord record) {

        List<Name> names = new ArrayList<>();
        DiskName at = record.diskName();
        names.add(at.name());
        while (!at.directory().equals(Inode.ROOT)) {
            IndexRecord directory = record(at.directory());
            if (directory == null || names.size() > DEPTH_MAX) {
                return null;
            }
            at = directory.diskName();
            names.add(at.name());
        }
        return new RelativePath(names.reversed());
    }

    // --- writing ---

    /// Writes or replaces the record of one file. If a different file was recorded under the same name, the
    /// record of that other file is kept, but [#at] no longer returns it.
    public void put(IndexRecord record) {
        putLater(record);
        write();
    }

    /// Like [#put], but buffers the record in memory until the next write to the database. Use this if several
    /// records must be written together, or if a scan could rebuild the record after a crash.
    public synchronized void putLater(IndexRecord record) {
        IndexRecord before = rememberKeys(records.get(record.inode()));
        removeKeys(before, record);
        entries += before == null ? 1 : 0;
        add(record, before);
        if (pending.size() > PENDING_MAX) {
            write();
        }
    }

    /// Like [#put], for a file that is missing on disk. If another file is recorded under the same name, [#at]
    /// continues to find that other file.
    public synchronized void putMissing(IndexRecord record) {
        putKeepingNames(record);
        write();
    }

    private void putKeepingNames(IndexRecord record) {
        Inode there = diskNames.get(record.diskName());
        putLater(record);
        if (there != null && !there.equals(record.inode())) {
            setName(record, there);
        }
    }

    public synchronized void remove(Inode inode) {
        if (take(inode) != null) {
            write();
        }
    }

    /// Like [#remove], but keeps the removal in memory until the next write, as [#putLater] does.
    public synchronized void removeLater(Inode inode) {
        if (take(inode) != null && pending.size() > PENDING_MAX) {
            write();
        }
    }

    /// Records that a new file has replaced the file `old`, and now represents the same catalog entry. If the new
    /// file already had an index record for another entry, that record is assigned to `old`. If the files are
    /// directories, the children of the old directory become children of the new directory. The records of two
    /// files stay in memory until the next write, as with [#putLater].
    ///
    /// @param record the index record for the new file
    public synchronized void replace(Inode old, IndexRecord record) {
        List<IndexRecord> below = record.content().isDirectory() ? moveMostChildren(old, record.inode()) : List.of();
        take(old);
        IndexRecord other = take(record.inode());
        below.forEach(one -> take(one.inode()));
        List<IndexRecord> all = new ArrayList<>();
        if (other != null) {
            all.add(other.on(old));
        }
        all.add(record);
        below.forEach(one ->
                all.add(one.at(new DiskName(record.inode(), one.diskName().name()))));
        entries += all.size();
        all.forEach(one -> add(one, null));
        if (record.content().isDirectory() || pending.size() > PENDING_MAX) {
            write();
        }
    }

    /// Moves the child records of a large directory to a new parent, in several batches. If the node crashes
    /// between two batches, it repeats the whole operation after the restart.
    ///
    /// @return the last batch of children, which the caller still has to move
    private List<IndexRecord> moveMostChildren(Inode from, Inode to) {
        List<IndexRecord> left = new ArrayList<>();
        children(from).forEachRemaining(child -> {
            if (left.size() == MOVED_AT_ONCE) {
                left.forEach(
                        one -> putLater(one.at(new DiskName(to, one.diskName().name()))));
                left.clear();
            }
            left.add(child);
        });
        return left;
    }

    /// Stores the intents of a run in place of earlier ones, together with all pending records.
    public void intend(Collection<AttributeIntent> intents) {
        write(List.of(new Write(INTENTS, AttributeIntent.encode(intents))));
    }

    /// Removes the intents with the next write, which also stores the records of the run.
    public synchronized void forgetIntentsLater() {
        pending.add(new Write(INTENTS, null));
    }

    /// Writes all pending records atomically.
    public synchronized void write() {
        if (!pending.isEmpty()) {
            write(List.of());
        }
    }

    private synchronized void write(List<Write> more) {
        pending.addAll(more);
        if (!pending.isEmpty()) {
            store.write(List.copyOf(pending));
            pending.clear();
        }
        records.written();
        diskNames.written();
        mains.written();
        writes++;
    }

    private void add(IndexRecord record, @Nullable IndexRecord before) {
        Inode file = record.inode();
        byte[] inode = key(file);
        updateFlags(file, record.isSpare());
        count(record);
        fileBytes += record.content().fileBytes()
                - (before == null ? 0 : before.content().fileBytes());
        // Cache exactly the record that a read from the database would return. If the stat data has no ACLs,
        // the database also drops the ACLs from the attributes.
        records.put(
                file, record.stamp().lists() == null ? record.with(Owners.withoutLists(record.attributes())) : record);
        pending.add(new Write(key(BY_INODE, file), RecordBytes.encode(record, encoding)));
        if (!file.equals(diskNames.get(record.diskName()))) {
            setName(record, file);
        }
        if (record.isSpare()) {
            pending.add(new Write(with(key(SPARE, record.id().value()), inode), NOTHING));
        } else if (!file.equals(mains.get(record.id()))) {
            mains.set(record.id(), file);
        }
        ceilings.add(record);
        if (record.content() instanceof Content.File content
                && (before == null || !before.content().equals(content))) {
            pending.add(new Write(with(contentPrefix(content.digest()), inode), NOTHING));
        }
    }

    private @Nullable IndexRecord take(Inode file) {
        IndexRecord before = rememberKeys(records.get(file));
        if (before != null) {
            removeKeys(before, null);
            records.put(file, null);
            pending.add(new Write(key(BY_INODE, file), null));
            entries--;
            fileBytes -= before.content().fileBytes();
        }
        return before;
    }

    /// Removes the outdated lookup keys when the record of a file is replaced. Keys that are also valid for the
    /// new record are kept.
    private void removeKeys(@Nullable IndexRecord before, @Nullable IndexRecord next) {
        if (before == null) {
            return;
        }
        Inode file = before.inode();
        count(before);
        // Remove the lookup key for the old name, unless that key already refers to another file.
        if ((next == null || !next.diskName().equals(before.diskName()))
                && file.equals(diskNames.get(before.diskName()))) {
            setName(before, null);
        }
        boolean isSameEntry = next != null && next.id().equals(before.id()) && next.isSpare() == before.isSpare();
        if (!isSameEntry && before.isSpare()) {
            pending.add(new Write(with(key(SPARE, before.id().value()), key(file)), null));
        }
        if (!isSameEntry && file.equals(mains.get(before.id()))) {
            mains.set(before.id(), null);
        }
        if (before.content() instanceof Content.File content
                && (next == null || !next.content().equals(content))) {
            pending.add(new Write(with(contentPrefix(content.digest()), key(file)), null));
        }
    }

    // --- proposals ---

    /// Saves a proposal in the index. Call this before sending the proposal. Access control lists are omitted,
    /// because release 1.0.0 would misread them.
    public void propose(ProposalRecord proposal) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(PROPOSAL_BYTES);
        ByteArrayOutputStream kinds = new ByteArrayOutputStream();
        out.writeBytes(ByteBuffer.allocate(2)
                .putShort((short) proposal.changes().size())
                .array());
        for (ProposalRecord.RecordedChange part : proposal.changes()) {
            out.write(KINDS.indexOf(part.kind()));
            out.writeBytes(ByteBuffer.allocate(2)
                    .putShort((short) part.agreed().size())
                    .array());
            for (IndexRecord record : part.agreed()) {
                out.writeBytes(RecordBytes.encodeWithoutKind(
                        record.seen(record.stamp().having(null), record.isSettled()), encoding));
                KindBytes.put(encoding.clear(), record.kind());
                kinds.writeBytes(RecordBytes.written(encoding));
            }
        }
        // The checksum and the kinds are written last, so that older releases ignore them.
        out.writeBytes(ByteBuffer.allocate(Long.BYTES)
                .putLong(proposal.receipt().checksum())
                .array());
        out.writeBytes(kinds.toByteArray());
        write(List.of(new Write(proposalKey(proposal.operation()), out.toByteArray())));
    }

    /// The stored proposals whose outcome this node does not know, oldest first.
    public List<ProposalRecord> proposals(NodeId node) {
        List<ProposalRecord> all = new ArrayList<>();
        scan(new byte[] {PROPOSAL}, (key, value) -> {
            ByteBuffer at = ByteBuffer.wrap(key, 1, 2 * Long.BYTES);
            OperationId operation = new OperationId(node, at.getLong(), at.getLong());
            ByteBuffer in = ByteBuffer.wrap(value);
            List<ProposalRecord.RecordedChange> parts = parts(in);
            Receipt receipt = new Receipt(operation, in.hasRemaining() ? in.getLong() : Receipt.UNKNOWN);
            all.add(new ProposalRecord(receipt, in.hasRemaining() ? withKinds(parts, in) : parts));
            return true;
        });
        return all;
    }

    private static List<ProposalRecord.RecordedChange> withKinds(
            List<ProposalRecord.RecordedChange> parts, ByteBuffer in) {
        return parts.stream()
                .map(part -> new ProposalRecord.RecordedChange(
                        part.kind(),
                        part.agreed().stream()
                                .map(record -> record.of(KindBytes.kind(in)))
                                .toList()))
                .toList();
    }

    private List<ProposalRecord.RecordedChange> parts(ByteBuffer in) {
        List<ProposalRecord.RecordedChange> parts = new ArrayList<>();
        for (int left = in.getShort(); left > 0; left--) {
            ProposalRecord.Effect kind = KINDS.get(in.get());
            List<IndexRecord> agreed = new ArrayList<>();
            for (int records = in.getShort(); records > 0; records--) {
                agreed.add(RecordBytes.record(in));
            }
            parts.add(new ProposalRecord.RecordedChange(kind, agreed));
        }
        return parts;
    }

    /// Removes a saved proposal. Call this after the index records have been updated with the proposal's outcome.
    public void decided(OperationId operation) {
        write(List.of(new Write(proposalKey(operation), null)));
    }

    // --- keys ---

    static byte[] key(byte space, long... parts) {
        ByteBuffer out = ByteBuffer.allocate(1 + parts.length * Long.BYTES).put(space);
        for (long part : parts) {
            out.putLong(part);
        }
        return out.array();
    }

    private static byte[] key(byte space, Inode inode) {
        ByteBuffer out = ByteBuffer.allocate(1 + Inode.BYTES).put(space);
        RecordBytes.put(out, inode);
        return out.array();
    }

    private static byte[] entryKey(EntryId id) {
        return key(BY_ENTRY, id.value());
    }

    static byte[] key(Inode inode) {
        ByteBuffer out = ByteBuffer.allocate(Inode.BYTES);
        RecordBytes.put(out, inode);
        return out.array();
    }

    private static byte[] proposalKey(OperationId operation) {
        return key(PROPOSAL, operation.incarnation(), operation.sequence());
    }

    private static Inode inode(byte[] bytes, int offset) {
        return RecordBytes.inode(ByteBuffer.wrap(bytes, offset, Inode.BYTES));
    }

    private static byte[] diskNameKey(DiskName diskName) {
        return with(
                key(BY_DISK_NAME, diskName.directory()), diskName.name().bytes().unsafeArray());
    }

    private static byte[] contentPrefix(Digest digest) {
        return with(new byte[] {BY_CONTENT}, digest.bytes().unsafeArray());
    }

    private static byte[] with(byte[] prefix, byte[] rest) {
        return ByteBuffer.allocate(prefix.length + rest.length)
                .put(prefix)
                .put(rest)
                .array();
    }
}
