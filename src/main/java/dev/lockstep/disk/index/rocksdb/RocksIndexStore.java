package dev.lockstep.disk.index.rocksdb;

import dev.lockstep.disk.index.IndexStore;
import dev.lockstep.disk.index.IndexStore.Write;
import dev.lockstep.disk.state.RocksDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// Stores the folder index in RocksDB. Writes go to the write-ahead log without fsync, so they survive a crash of
/// the process. After a power loss, a scan of the folder rebuilds the lost records.
///
/// A call on a closed database would crash the process. Closing therefore waits for running calls, and later
/// calls throw an exception. Thread-safe.
public final class RocksIndexStore implements IndexStore {
    /// To reach a key, an iterator first steps through at most this number of records. If the key is further
    /// away, the iterator seeks to it.
    private static final int NEXT_MAX = 8;

    /// An upper bound on the length of a key.
    private static final int KEY_BYTES_MAX = 1024;

    private final Path directory;
    private final RocksDatabase rocks;
    private final WriteOptions writeOptions;
    private final RocksDB db;
    /// Closing takes the write lock, all other calls the read lock.
    private final ReadWriteLock uses = new ReentrantReadWriteLock();
    private volatile boolean isClosed;

    private RocksIndexStore(Path directory, boolean isAfterPowerLoss) throws IOException {
        this.directory = directory;
        RocksDB.loadLibrary();
        Options options = new Options().setCreateIfMissing(true).setMaxOpenFiles(64);
        this.rocks = new RocksDatabase(directory, options, isAfterPowerLoss, "folder index");
        this.db = rocks.api();
        this.writeOptions = new WriteOptions();
    }

    /// @throws DamagedIndex if the index is damaged
    public static RocksIndexStore open(Path directory) throws IOException {
        return new RocksIndexStore(directory, false);
    }

    /// Like [#open], but tolerates the loss of the most recent records.
    public static RocksIndexStore openAfterPowerLoss(Path directory) throws IOException {
        return new RocksIndexStore(directory, true);
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        enter();
        try {
            return db.get(key);
        } catch (RocksDBException failure) {
            throw failed("read", failure);
        } finally {
            leave();
        }
    }

    /// Reads the keys with one iterator. The keys of files in one directory are mostly adjacent, and stepping to
    /// the next record is ten times as fast as a lookup.
    @Override
    public List<byte[]> getAll(List<byte[]> keys) {
        if (keys.isEmpty()) {
            return List.of();
        }
        List<byte[]> found = new ArrayList<>(keys.size());
        List<byte[]> inOrder = new ArrayList<>(keys);
        inOrder.sort(Arrays::compareUnsigned);
        enter();
        try (Slice end = new Slice(after(inOrder.getLast()));
                ReadOptions bounded = new ReadOptions().setIterateUpperBound(end);
                RocksIterator records = db.newIterator(bounded)) {
            for (byte[] key : inOrder) {
                if (goTo(key, records)) {
                    found.add(records.value());
                }
            }
            records.status();
        } catch (RocksDBException failure) {
            throw failed("read", failure);
        } finally {
            leave();
        }
        return List.copyOf(found);
    }

    /// Advances the iterator to a key.
    ///
    /// @param key a key that is not before the current position of `records`
    /// @return whether a record with this key exists
    private static boolean goTo(byte[] key, RocksIterator records) {
        for (int i = 0; i < NEXT_MAX && records.isValid(); i++) {
            int order = Arrays.compareUnsigned(records.key(), key);
            if (order >= 0) {
                return order == 0;
            }
            records.next();
        }
        records.seek(key);
        return records.isValid() && Arrays.equals(records.key(), key);
    }

    /// Returns the first key that is greater than all keys with the given prefix, for use as an iterator's upper
    /// bound. Without the bound, an iterator would step over all tombstones until the next live record. Deleting
    /// many files would then take quadratic time.
    private static byte[] after(byte[] prefix) {
        for (int last = prefix.length - 1; last >= 0; last--) {
            if (prefix[last] != (byte) 0xff) {
                byte[] after = Arrays.copyOf(prefix, last + 1);
                after[last]++;
                return after;
            }
        }
        byte[] afterAll = new byte[KEY_BYTES_MAX + 1];
        Arrays.fill(afterAll, (byte) 0xff);
        return afterAll;
    }

    @Override
    public void scan(byte[] prefix, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        enter();
        try (Slice end = new Slice(after(prefix));
                ReadOptions bounded = new ReadOptions().setIterateUpperBound(end);
                RocksIterator records = db.newIterator(bounded)) {
            for (records.seek(first); records.isValid(); records.next()) {
                requireOpen();
                byte[] key = records.key();
                boolean isBelow =
                        key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
                if (!isBelow || !visitor.test(key, records.value())) {
                    return;
                }
            }
            records.status();
        } catch (RocksDBException failure) {
            throw failed("read", failure);
        } finally {
            leave();
        }
    }

    /// RocksDB starts to search its write buffer where it has inserted the previous key, so the writes are grouped by
    /// their first byte, which names their table. The sort is stable, so the last write to a key still wins.
    @Override
    public void write(List<Write> writes) {
        List<Write> inOrder = new ArrayList<>(writes);
        inOrder.sort((one, other) -> Byte.compare(one.key()[0], other.key()[0]));
        enter();
        try (WriteBatch batch = new WriteBatch()) {
            for (Write write : inOrder) {
                if (write.value() == null) {
                    batch.delete(write.key());
                } else {
                    batch.put(write.key(), write.value());
                }
            }
            db.write(writeOptions, batch);
        } catch (RocksDBException failure) {
            throw failed("write", failure);
        } finally {
            leave();
        }
    }

    @Override
    public void clear(byte[] prefix) {
        enter();
        try {
            db.deleteRange(writeOptions, prefix, after(prefix));
        } catch (RocksDBException failure) {
            throw failed("write", failure);
        } finally {
            leave();
        }
    }

    /// Makes all records durable.
    public void flush() throws IOException {
        run("flush", () -> {
            try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
                db.flush(waiting);
            }
        });
    }

    private interface Action {
        void run() throws RocksDBException, IOException;
    }

    private void run(String operation, Action action) throws IOException {
        enter();
        try {
            action.run();
        } catch (RocksDBException failure) {
            throw Objects.requireNonNull(failed(operation, failure).getCause());
        } finally {
            leave();
        }
    }

    private void enter() {
        uses.readLock().lock();
        try {
            requireOpen();
        } catch (IllegalStateException closed) {
            leave();
            throw closed;
        }
    }

    private void leave() {
        uses.readLock().unlock();
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the folder index is closed: " + directory);
        }
    }

    private UncheckedIOException failed(String operation, RocksDBException failure) {
        return new UncheckedIOException(
                new IOException("folder index " + directory + ": " + operation + ": " + failure.getMessage(), failure));
    }

    @Override
    public void sync() throws IOException {
        run("sync", db::syncWal);
    }

    @Override
    public void purge() throws IOException {
        run("compact", rocks::compact);
    }

    @Override
    public void close() {
        isClosed = true;
        uses.writeLock().lock();
        try {
            rocks.close();
            writeOptions.close();
        } finally {
            uses.writeLock().unlock();
        }
    }
}
