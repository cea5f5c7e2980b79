package dev.lockstep.cluster.catalog.store;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The key-value store that holds the catalog's records. Keys and values are byte strings, and keys are sorted as
/// unsigned bytes.
///
/// Only one thread may write. Any thread may read, but not during [#commit], a replacement or [#close]; the lock
/// of the catalog ensures this. A snapshot from [#pin] can be read at any time. If the disk fails or the data is
/// damaged, methods throw [java.io.UncheckedIOException], and the store must not be written afterwards.
public interface OrderedStore extends AutoCloseable {
    /// Read access to one state of the store.
    interface Records {
        /// @return null if there is no such key
        @Nullable
        Bytes get(Bytes key);

        /// Visits the records from `from`, inclusive, to `to`, exclusive, in the order of their keys.
        void scan(Bytes from, Bytes to, Visitor visitor);

        /// Visits the records whose keys begin with the byte `kind`.
        default void forEach(byte kind, BiConsumer<Bytes, Bytes> action) {
            forEach(Bytes.wrap(new byte[] {kind}), Bytes.wrap(new byte[] {(byte) (kind + 1)}), action);
        }

        /// Like [#scan], but never stops early.
        default void forEach(Bytes from, Bytes to, BiConsumer<Bytes, Bytes> action) {
            scan(from, to, (key, value) -> {
                action.accept(key, value);
                return true;
            });
        }
    }

    @FunctionalInterface
    interface Visitor {
        /// @return false to stop the scan
        boolean visit(Bytes key, Bytes value);
    }

    /// The records as they were at one point in time. Later commits do not change them.
    interface Pin extends Records, AutoCloseable {
        @Override
        void close();
    }

    /// Supplies the records for an empty store, sorted by key.
    @FunctionalInterface
    interface Source {
        void each(Sink sink) throws IOException;
    }

    @FunctionalInterface
    interface Sink {
        void put(Bytes key, Bytes value);
    }

    /// A set of writes that take effect atomically. After a crash, the store has all of them or none.
    final class Batch {
        private final List<Write> writes = new ArrayList<>();

        public Batch put(Bytes key, Bytes value) {
            writes.add(new Write(key, value));
            return this;
        }

        public Batch delete(Bytes key) {
            writes.add(new Write(key, null));
            return this;
        }

        /// Returns the writes in their order. The last write to a key wins.
        public List<Write> writes() {
            return writes;
        }
    }

    /// @param value null for a deletion
    record Write(Bytes key, @Nullable Bytes value) {}

    Records records();

    /// Writes a batch atomically. It is not durable until [#flush], so a crash may undo the newest batches.
    void commit(Batch batch);

    /// Returns a snapshot of the current records, which remains readable until it is closed.
    Pin pin();

    /// Durably replaces all records with the records from `source`, which is slow. Readers see the previous records
    /// until the caller runs the returned action. Nothing may be committed in between.
    ///
    /// @return a fast action that switches to the new records. The caller must run the action
    /// @throws IOException if the source or the disk fails. The store is then unchanged
    Runnable prepareReplacement(Source source) throws IOException;

    /// Makes all earlier commits durable. Any thread may call this at any time.
    void flush() throws IOException;

    /// Removes deleted and overwritten records from the store's files, if it has any. Any thread may call this.
    ///
    /// @return false if an older [Pin] still needs those records
    default boolean purge() throws IOException, InterruptedException {
        return true;
    }

    @Override
    void close();
}
