package dev.lockstep.cluster.catalog.store;

import dev.lockstep.base.model.Bytes;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Combines stored records with uncommitted writes, which take precedence. Only the thread that applies commits
/// may use this class. Do not write to the overlay during a scan.
public final class Overlay implements OrderedStore.Records {
    private final OrderedStore.Records stored;
    private final NavigableMap<Bytes, Optional<Bytes>> writes = new TreeMap<>();

    public Overlay(OrderedStore.Records stored) {
        this.stored = stored;
    }

    public void put(Bytes key, Bytes value) {
        writes.put(key, Optional.of(value));
    }

    public void delete(Bytes key) {
        writes.put(key, Optional.empty());
    }

    public void writeTo(OrderedStore.Batch batch) {
        writes.forEach((key, value) -> batch.writes().add(new OrderedStore.Write(key, value.orElse(null))));
    }

    /// Returns the value that was written to this overlay, or null if there is none. Stored records are ignored.
    public @Nullable Bytes written(Bytes key) {
        return writes.getOrDefault(key, Optional.empty()).orElse(null);
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        Optional<Bytes> written = writes.get(key);
        return written != null ? written.orElse(null) : stored.get(key);
    }

    @Override
    public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
        Merge merge = new Merge(writes.subMap(from, to), visitor);
        stored.scan(from, to, merge);
        merge.finish();
    }

    /// Merges the stored records and the uncommitted writes in key order. If both have the same key, only the
    /// uncommitted write is visited.
    private static final class Merge implements OrderedStore.Visitor {
        private final Iterator<Map.Entry<Bytes, Optional<Bytes>>> written;
        private final OrderedStore.Visitor visitor;
        private Map.@Nullable Entry<Bytes, Optional<Bytes>> next;
        private boolean continues = true;

        private Merge(SortedMap<Bytes, Optional<Bytes>> writes, OrderedStore.Visitor visitor) {
            this.written = writes.entrySet().iterator();
            this.visitor = visitor;
            step();
        }

        private void step() {
            next = written.hasNext() ? written.next() : null;
        }

        @Override
        public boolean visit(Bytes key, Bytes value) {
            Map.Entry<Bytes, Optional<Bytes>> write = next;
            while (continues && write != null && write.getKey().compareTo(key) < 0) {
                visitWritten(write);
                write = next;
            }
            if (continues && write != null && write.getKey().equals(key)) {
                visitWritten(write);
            } else if (continues) {
                continues = visitor.visit(key, value);
            }
            return continues;
        }

        private void visitWritten(Map.Entry<Bytes, Optional<Bytes>> write) {
            step();
            Optional<Bytes> value = write.getValue();
            continues = value.isEmpty() || visitor.visit(write.getKey(), value.get());
        }

        private void finish() {
            for (Map.Entry<Bytes, Optional<Bytes>> write = next; continues && write != null; write = next) {
                visitWritten(write);
            }
        }
    }
}
