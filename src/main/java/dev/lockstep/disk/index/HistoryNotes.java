package dev.lockstep.disk.index;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Numbers that this node remembers about its own history across restarts. A power loss may undo the newest ones.
/// Thread-safe.
public final class HistoryNotes {
    private static final byte PREFIX = 'y';

    /// The log index up to which this node has carried out the erasures.
    public static final String ERASED = "erased";

    private final IndexStore store;

    HistoryNotes(IndexStore store) {
        this.store = store;
    }

    /// @return 0 if the number was never set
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
