package dev.lockstep.cluster.catalog.rocksdb;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.state.RocksDatabase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/// One open RocksDB database. A call on a closed database would crash the process, so this class uses reference
/// counting. The database closes once [#retire] has been called, all pins are closed, and all running calls have
/// returned. Thread-safe.
final class Generation {
    private static final long TABLE_BYTES = 16 << 20;
    private static final int OPEN_FILES_MAX = 256;
    private static final int LOG_FILE_BYTES_MAX = 1 << 20;
    private static final Polling FOR_READERS =
            Polling.every(Duration.ofMillis(20)).atMost(Duration.ofSeconds(10));

    private final Path directory;
    private final RocksDatabase rocks;
    private final ReadOptions reading;
    private final WriteOptions unsynced;
    private final RocksDB database;

    /// The reference count, guarded by `this`. [RocksStore] holds one reference until it calls [#retire].
    private int users = 1;

    private boolean isRetired;

    private Generation(Path directory, boolean isNew, boolean isAfterPowerLoss) throws IOException {
        this.directory = directory;
        Options options = new Options()
                .setCreateIfMissing(isNew)
                .setErrorIfExists(isNew)
                .setTargetFileSizeBase(TABLE_BYTES)
                .setMaxOpenFiles(OPEN_FILES_MAX)
                .setMaxBackgroundJobs(2)
                .setMaxLogFileSize(LOG_FILE_BYTES_MAX)
                .setStatsDumpPeriodSec(0)
                .setStatsPersistPeriodSec(0);
        rocks = new RocksDatabase(directory, options, isAfterPowerLoss, "cannot open the catalog in");
        database = rocks.api();
        reading = new ReadOptions().setVerifyChecksums(true);
        unsynced = new WriteOptions();
    }

    /// Opens a database that [#create] has created.
    ///
    /// @param isAfterPowerLoss whether to open the database even if the end of its write-ahead log is damaged,
    ///     which loses the newest commits
    /// @throws IOException if the database is missing, damaged or in use, or if the disk fails
    static Generation open(Path directory, boolean isAfterPowerLoss) throws IOException {
        return new Generation(directory, false, isAfterPowerLoss);
    }

    static Generation create(Path directory) throws IOException {
        Files.createDirectories(directory);
        return new Generation(directory, true, false);
    }

    OrderedStore.Records records() {
        return new Reading(reading);
    }

    void write(List<OrderedStore.Write> writes) {
        write(writes, unsynced);
    }

    /// Writes records without the write-ahead log. The records are lost if the process exits before [#flush].
    void load(List<OrderedStore.Write> writes) {
        try (WriteOptions unlogged = new WriteOptions().setDisableWAL(true)) {
            write(writes, unlogged);
        }
    }

    private void write(List<OrderedStore.Write> writes, WriteOptions how) {
        enter();
        try (WriteBatch batch = new WriteBatch()) {
            for (OrderedStore.Write each : writes) {
                byte[] key = each.key().unsafeArray();
                Bytes value = each.value();
                if (value != null) {
                    batch.put(key, value.unsafeArray());
                } else {
                    batch.delete(key);
                }
            }
            database.write(how, batch);
        } catch (RocksDBException failed) {
            throw new UncheckedIOException(failure("write", failed));
        } finally {
            leave();
        }
    }

    void flush() throws IOException {
        enter();
        try (FlushOptions waiting = new FlushOptions().setWaitForFlush(true)) {
            database.flush(waiting);
        } catch (RocksDBException failed) {
            throw failure("flush", failed);
        } finally {
            leave();
        }
    }

    Path directory() {
        return directory;
    }

    /// See [OrderedStore#purge]. A database that a snapshot has replaced in the meantime also returns false.
    boolean purge() throws IOException, InterruptedException {
        synchronized (this) {
            if (isRetired) {
                return false;
            }
            enter();
        }
        try {
            long sequence = database.getLatestSequenceNumber();
            boolean isUnpinned = FOR_READERS.until(() -> {
                long oldest = database.getLongProperty("rocksdb.oldest-snapshot-sequence");
                return oldest == 0 || oldest >= sequence;
            });
            if (isUnpinned) {
                rocks.compact();
            }
            return isUnpinned;
        } catch (RocksDBException failed) {
            throw failure("compact", failed);
        } finally {
            leave();
        }
    }

    OrderedStore.Pin pin() {
        enter();
        return new PinnedReading(database.getSnapshot());
    }

    /// Closes the database as soon as its last user has finished. Any use of the closed database throws an
    /// exception.
    void retire() {
        synchronized (this) {
            if (isRetired) {
                return;
            }
            isRetired = true;
        }
        leave();
    }

    private synchronized void enter() {
        if (users == 0) {
            throw new IllegalStateException("the catalog is closed: " + directory);
        }
        users++;
    }

    private void leave() {
        synchronized (this) {
            users--;
            if (users > 0) {
                return;
            }
        }
        rocks.close();
        reading.close();
        unsynced.close();
    }

    private IOException failure(String operation, RocksDBException failed) {
        return new IOException(
                "cannot " + operation + " the catalog in " + directory + ": " + failed.getMessage(), failed);
    }

    private class Reading implements OrderedStore.Records {
        final ReadOptions how;

        Reading(ReadOptions how) {
            this.how = how;
        }

        @Override
        public @Nullable Bytes get(Bytes key) {
            enter();
            try {
                byte[] value = database.get(how, key.unsafeArray());
                return value == null ? null : Bytes.wrap(value);
            } catch (RocksDBException failed) {
                throw new UncheckedIOException(failure("read", failed));
            } finally {
                leave();
            }
        }

        @Override
        public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
            enter();
            // Without an upper bound, the iterator would continue past `to` and skip deleted records until it
            // finds an existing record.
            try (Slice end = new Slice(to.unsafeArray());
                    ReadOptions bounded = new ReadOptions(how).setIterateUpperBound(end);
                    RocksIterator at = database.newIterator(bounded)) {
                at.seek(from.unsafeArray());
                while (at.isValid() && visitor.visit(Bytes.wrap(at.key()), Bytes.wrap(at.value()))) {
                    at.next();
                }
                // The iterator stops silently at damaged data. Checking the status turns that error into an
                // exception.
                at.status();
            } catch (RocksDBException failed) {
                throw new UncheckedIOException(failure("read", failed));
            } finally {
                leave();
            }
        }
    }

    private final class PinnedReading extends Reading implements OrderedStore.Pin {
        private final Snapshot snapshot;
        private boolean isClosed;

        PinnedReading(Snapshot snapshot) {
            super(new ReadOptions().setVerifyChecksums(true).setSnapshot(snapshot));
            this.snapshot = snapshot;
        }

        @Override
        public synchronized void close() {
            if (isClosed) {
                return;
            }
            isClosed = true;
            how.close();
            database.releaseSnapshot(snapshot);
            leave();
        }
    }
}
