package dev.lockstep.disk.index;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/// Stores the records of the folder index, ordered by key. Writes survive a crash of the process, but may be lost
/// in a power loss. Thread-safe.
public interface IndexStore extends AutoCloseable {
    byte @Nullable [] get(byte[] key);

    /// Like [#get], for several keys.
    ///
    /// @return the values of the keys that exist, in any order
    List<byte[]> getAll(List<byte[]> keys);

    /// Passes each record whose key begins with `prefix` to the visitor, in key order. Stops when the visitor
    /// returns false.
    default void scan(byte[] prefix, BiPredicate<byte[], byte[]> visitor) {
        scan(prefix, prefix, visitor);
    }

    /// Like [#scan(byte\[\], BiPredicate)], but starts at the key `first`, which must begin with `prefix`.
    void scan(byte[] prefix, byte[] first, BiPredicate<byte[], byte[]> visitor);

    default boolean hasAny(byte[] prefix) {
        boolean[] isFound = {false};
        scan(prefix, (_, _) -> {
            isFound[0] = true;
            return false;
        });
        return isFound[0];
    }

    void clear(byte[] prefix);

    /// Returns the smallest possible key that is greater than `key`.
    static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /// Applies all the writes atomically.
    void write(List<Write> writes);

    /// Makes all previous writes durable. In-memory stores do nothing.
    default void sync() throws IOException {}

    /// Removes deleted and overwritten records from the store's files. In-memory stores do nothing.
    default void purge() throws IOException {}

    @Override
    void close();

    final class Write {
        private final byte[] key;
        private final byte @Nullable [] value;

        /// @param value the new value, or null to remove the record
        public Write(byte[] key, byte @Nullable [] value) {
            this.key = key;
            this.value = value;
        }

        public byte[] key() {
            return key;
        }

        public byte @Nullable [] value() {
            return value;
        }
    }
}
