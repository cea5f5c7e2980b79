package dev.lockstep.disk.index;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.index.IndexStore.Write;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// An index store in memory.
public final class MemoryIndexStore implements PlainIndexStore {
    private final TreeMap<Bytes, byte[]> map = new TreeMap<>();
    private long operations;

    @Override
    public synchronized byte @Nullable [] get(byte[] key) {
        operations++;
        return map.get(Bytes.wrap(key));
    }

    @Override
    public void scan(byte[] prefix, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        for (var record = from(first);
                record != null;
                record = from(IndexStore.successor(record.getKey().unsafeArray()))) {
            byte[] key = record.getKey().unsafeArray();
            boolean isBelow =
                    key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
            if (!isBelow || !visitor.test(key, record.getValue())) {
                return;
            }
        }
    }

    private synchronized Map.@Nullable Entry<Bytes, byte[]> from(byte[] key) {
        operations++;
        return map.ceilingEntry(Bytes.wrap(key));
    }

    /// Clearing a prefix is counted as a single operation, because RocksDB removes a key range in one operation.
    @Override
    public synchronized void clear(byte[] prefix) {
        long before = operations;
        PlainIndexStore.super.clear(prefix);
        operations = before + 1;
    }

    /// The number of records that were read or written so far.
    public synchronized long operations() {
        return operations;
    }

    public synchronized int size() {
        return map.size();
    }

    @Override
    public synchronized void write(List<Write> writes) {
        operations += writes.size();
        for (Write write : writes) {
            byte[] value = write.value();
            if (value == null) {
                map.remove(Bytes.wrap(write.key()));
            } else {
                map.put(Bytes.wrap(write.key()), value);
            }
        }
    }

    @Override
    public void close() {}

    /// Returns a workspace scope for tests. Its temporary collections overflow into memory instead of a database
    /// on disk.
    public static Workspace.Scope scope() {
        return new Workspace(new MemoryIndexStore()).scope();
    }
}
