package dev.lockstep.base.model;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Identifies a state directory (a "store"), and is never reused. The id is either a random number or the digest
/// of the node's authentication key.
///
/// @param value lower-case hexadecimal digits: 16 for a random id, and 32 for the digest of a key
public record StoreId(String value) implements Comparable<StoreId> {
    private static final Pattern FORM = Pattern.compile("[0-9a-f]{16}|[0-9a-f]{32}");
    private static final int KEY_DIGITS = 32;

    /// @throws IllegalArgumentException if the value is not 16 or 32 lower-case hexadecimal digits
    public StoreId {
        if (!FORM.matcher(value).matches()) {
            throw new IllegalArgumentException("invalid store id (expected 16 or 32 hexadecimal digits): " + value);
        }
    }

    /// Whether this id is the digest of an authentication key. Only the node that has the key can use such an id.
    public boolean isKey() {
        return value.length() == KEY_DIGITS;
    }

    @Override
    public int compareTo(StoreId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof StoreId that && value.equals(that.value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }
}
