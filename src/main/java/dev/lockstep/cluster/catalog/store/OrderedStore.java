package dev.lockstep.cluster.catalog.store;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Stores the catalog's records: keys and values of bytes, ordered by key as unsigned bytes.
///
/// One thread writes. Any thread reads, but not during [#commit], [#replaceAll] or [#close], which the catalog's
/// lock ensures. Pins are readable at any time. If the disk fails or is damaged, methods throw
/// [java.io.UncheckedIOException]; the store must not be written afterwards.
public interface OrderedStore extends AutoCloseable {
    /// Reads one state of the store.
    interface Records {
        /// @return null if there is no such key
        @Nullable
        Bytes get(Bytes key);

        /// Visits the records from `from`, inclusive, to `to`, exclusive, in the order of their keys.
        void scan(Bytes from, Bytes to, Visitor visitor);
    }

    @FunctionalInterface
    interface Visitor {
        /// @return false to stop
        boolean visit(Bytes key, Bytes value);
    }

    /// The records of one moment. Later commits do not change them.
    interface Pin extends Records, AutoCloseable {
        @Override
        void close();
    }

    /// Records for an empty store, in the order of their keys.
    @FunctionalInterface
    interface Source {
        void each(Sink sink) throws IOException;
    }

    @FunctionalInterface
    interface Sink {
        void put(Bytes key, Bytes value);
    }

    /// Writes that take effect together. After a crash, the store has all of them or none.
    final class Batch {
        private final NavigableMap<Bytes, Optional<Bytes>> writes = new TreeMap<>();

        public Batch put(Bytes key, Bytes value) {
            writes.put(key, Optional.of(value));
            return this;
        }

        public Batch delete(Bytes key) {
            writes.put(key, Optional.empty());
            return this;
        }

        /// The last write to each key; empty for a deletion.
        public NavigableMap<Bytes, Optional<Bytes>> writes() {
            return writes;
        }
    }

    /// The current records.
    Records records();

    /// Writes the whole batch. It is not durable before [#flush]: a crash may undo the newest batches.
    void commit(Batch batch);

    /// Keeps the current records readable.
    Pin pin();

    /// Replaces all records by those of `source`, durably.
    ///
    /// @throws IOException if the source or the disk fails; the store is then unchanged
    default void replaceAll(Source source) throws IOException {
        prepareReplacement(source).run();
    }

    /// Like [#replaceAll], in two steps, of which only the first is slow. Readers see the previous records until the
    /// second one. Nothing may be committed in between.
    ///
    /// @return the second step, which the caller must run
    Runnable prepareReplacement(Source source) throws IOException;

    /// Makes all earlier commits durable. Any thread, at any time.
    void flush() throws IOException;

    @Override
    void close();
}
