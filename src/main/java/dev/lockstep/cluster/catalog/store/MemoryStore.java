package dev.lockstep.cluster.catalog.store;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// An in-memory key-value store for simulations and tests. [#pin] uses copy-on-write: the pinned snapshot shares
/// the map, and the next commit copies the map before changing it.
public final class MemoryStore implements OrderedStore {
    private NavigableMap<Bytes, Bytes> map = new TreeMap<>();
    private boolean isShared;

    @Override
    public Records records() {
        return new MapRecords(map);
    }

    @Override
    public void commit(Batch batch) {
        if (isShared) {
            map = new TreeMap<>(map);
            isShared = false;
        }
        batch.writes().forEach(write -> map.compute(write.key(), (_, _) -> write.value()));
    }

    @Override
    public Pin pin() {
        isShared = true;
        return new MapRecords(map);
    }

    @Override
    public Runnable prepareReplacement(Source source) throws IOException {
        NavigableMap<Bytes, Bytes> replacement = new TreeMap<>();
        source.each(replacement::put);
        return () -> {
            map = replacement;
            isShared = false;
        };
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}

    private record MapRecords(NavigableMap<Bytes, Bytes> map) implements Pin {
        @Override
        public @Nullable Bytes get(Bytes key) {
            return map.get(key);
        }

        @Override
        public void scan(Bytes from, Bytes to, Visitor visitor) {
            for (Map.Entry<Bytes, Bytes> each : map.subMap(from, to).entrySet()) {
                if (!visitor.visit(each.getKey(), each.getValue())) {
                    return;
                }
            }
        }

        @Override
        public void close() {}
    }
}
