package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// Identifies an entry. The catalog assigns the id when it creates the entry. The id survives renames and is
/// never reused.
///
/// @param value 0 for the root of the folder, and 1 or more for all entries
public record EntryId(long value) implements Comparable<EntryId> {
    public static final EntryId ROOT = new EntryId(0);

    public EntryId {
        if (value < 0) {
            throw new IllegalArgumentException("negative entry id: " + value);
        }
    }

    @Override
    public int compareTo(EntryId other) {
        return Long.compare(value, other.value);
    }

    @Override
    public String toString() {
        return Long.toString(value);
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof EntryId that && value == that.value;
    }

    @Override
    public int hashCode() {
        return Long.hashCode(value);
    }
}
