package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// The version of an entry, identified by the commit that last changed its content.
///
/// @param logIndex the log index of the commit, `>= 0`
/// @param position the index of the change within the commit, `>= 0`
public record Revision(long logIndex, int position) implements Comparable<Revision> {
    /// Stands for "no revision", for example as the previous revision of a new entry.
    public static final Revision NONE = new Revision(0, 0);

    /// Marks a local file that is no revision of its entry, and has to be replaced or removed. Unlike a lock file with
    /// [#NONE], such a file is never proposed again.
    public static final Revision OUTDATED = new Revision(0, 1);

    public Revision {
        if (logIndex < 0 || position < 0) {
            throw new IllegalArgumentException("not a valid revision: " + logIndex + "." + position);
        }
    }

    /// @throws IllegalArgumentException if the text is not `index.position`
    public static Revision parse(String text) {
        int dot = text.indexOf('.');
        if (dot < 0) {
            throw new IllegalArgumentException("not a valid revision (expected index.position): " + text);
        }
        return new Revision(Long.parseLong(text.substring(0, dot)), Integer.parseInt(text.substring(dot + 1)));
    }

    @Override
    public int compareTo(Revision other) {
        int order = Long.compare(logIndex, other.logIndex);
        return order != 0 ? order : Integer.compare(position, other.position);
    }

    @Override
    public String toString() {
        return logIndex + "." + position;
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Revision that && logIndex == that.logIndex && position == that.position;
    }

    @Override
    public int hashCode() {
        return 31 * Long.hashCode(logIndex) + position;
    }
}
