package dev.lockstep.disk.index;

import java.util.ArrayList;
import java.util.List;

/// An index store for tests, whose bulk operations are built from the basic ones.
public interface PlainIndexStore extends IndexStore {
    @Override
    default List<byte[]> getAll(List<byte[]> keys) {
        List<byte[]> found = new ArrayList<>(keys.size());
        for (byte[] key : keys) {
            byte[] value = get(key);
            if (value != null) {
                found.add(value);
            }
        }
        return found;
    }

    @Override
    default void clear(byte[] prefix) {
        List<Write> removals = new ArrayList<>();
        scan(prefix, (key, _) -> removals.add(new Write(key, null)));
        write(removals);
    }
}
