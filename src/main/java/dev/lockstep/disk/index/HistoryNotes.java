package dev.lockstep.disk.index;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// A small persistent map from names to numbers, for the bookkeeping of this node's file history. The values
/// survive restarts, but a power loss may discard the most recent updates. Thread-safe.
public final class HistoryNotes {
    private static final byte PREFIX = 'y';

    /// The key for the log index up to which this node has carried out all erase requests.
    public static final String ERASED = "erased";

    private final IndexStore store;

    HistoryNotes(IndexStore store) {
        this.store = store;
    }

    /// @return the stored number, or 0 if it was never set
    public long get(String name) {
        byte[] value = store.get(key(name));
        return value == null ? 0 : ByteBuffer.wrap(value).getLong();
    }

    public void set(String name, long number) {
        store.write(List.of(new IndexStore.Write(
                key(name), ByteBuffer.allocate(Long.BYTES).putLong(number).array())));
    }

    private static byte[] key(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
        return ByteBuffer.allocate(1 + bytes.length).put(PREFIX).put(bytes).array();
    }
}
