package dev.lockstep.index;

import dev.lockstep.index.IndexStore.Write;
import dev.lockstep.model.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// An index store in memory.
public final class MemoryIndexStore implements IndexStore {
    private final TreeMap<Bytes, byte[]> map = new TreeMap<>();

    @Override
    public synchronized byte @Nullable [] get(byte[] key) {
        return map.get(Bytes.wrap(key));
    }

    @Override
    public void scan(byte[] prefix, byte[] first, BiPredicate<byte[], byte[]> visitor) {
        TreeMap<Bytes, byte[]> seen;
        synchronized (this) {
            seen = new TreeMap<>(map.tailMap(Bytes.wrap(first), true));
        }
        for (var record : seen.entrySet()) {
            byte[] key = record.getKey().unsafeArray();
            boolean isBelow =
                    key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
            if (!isBelow || !visitor.test(key, record.getValue())) {
                return;
            }
        }
    }

    @Override
    public synchronized void write(List<Write> writes) {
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
}
