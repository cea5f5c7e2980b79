package dev.lockstep.base.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A path inside a folder. [#ROOT] is the folder itself. A path consists of its parent and its last name, so the
/// paths that [#child] returns share their ancestors in memory.
public final class RelativePath implements Comparable<RelativePath> {
    public static final RelativePath ROOT = new RelativePath(null, null);

    private static final int OBJECT_BYTES = 32;

    /// The parent and the name are null only for the root.
    private final @Nullable RelativePath parent;

    private final @Nullable Name name;
    private final int depth;
    private final int hash;
    private final int heapBytes;

    /// @param names one [Name] per level, outermost first
    public RelativePath(List<Name> names) {
        this(
                names.isEmpty() ? null : ROOT.append(names.subList(0, names.size() - 1)),
                names.isEmpty() ? null : names.getLast());
    }

    private RelativePath(@Nullable RelativePath parent, @Nullable Name name) {
        this.parent = parent;
        this.name = name;
        this.depth = parent == null ? 0 : parent.depth + 1;
        this.hash = parent == null || name == null ? 1 : 31 * parent.hash + name.hashCode();
        this.heapBytes = parent == null || name == null ? 0 : parent.heapBytes + OBJECT_BYTES + name.heapBytes();
    }

    /// Returns a new list of the names, outermost first.
    public List<Name> names() {
        Name[] names = new Name[depth];
        for (RelativePath at = this; !at.isRoot(); at = at.parent()) {
            names[at.depth - 1] = at.name();
        }
        return Arrays.asList(names);
    }

    /// Parses names separated by `/`.
    ///
    /// @throws IllegalArgumentException if a component is empty, `.`, `..` or too long
    public static RelativePath of(String text) {
        return of(Bytes.utf8(text));
    }

    /// Parses names separated by `/`, like [#of(String)].
    ///
    /// @throws IllegalArgumentException if a component is not a valid name
    public static RelativePath of(Bytes slashed) {
        List<Name> names = new ArrayList<>();
        int start = 0;
        for (int i = 0; i <= slashed.size() && slashed.size() > 0; i++) {
            if (i == slashed.size() || slashed.at(i) == '/') {
                names.add(new Name(slashed.slice(start, i)));
                start = i + 1;
            }
        }
        return new RelativePath(names);
    }

    public RelativePath child(Name name) {
        return new RelativePath(this, name);
    }

    private RelativePath append(List<Name> names) {
        RelativePath path = this;
        for (Name next : names) {
            path = path.child(next);
        }
        return path;
    }

    /// Returns an equal path that shares its common ancestors with `other` in memory.
    public RelativePath sharedWith(RelativePath other) {
        RelativePath common = commonAncestor(other);
        return common.append(names().subList(common.depth, depth));
    }

    public RelativePath commonAncestor(RelativePath other) {
        RelativePath common = other.ancestor(depth);
        for (RelativePath own = ancestor(other.depth); !own.equals(common); own = own.parent()) {
            common = common.parent();
        }
        return common;
    }

    /// Returns the path that consists of the first `level` names of this path, or this path if it is shorter.
    public RelativePath ancestor(int level) {
        RelativePath at = this;
        while (at.depth > level) {
            at = at.parent();
        }
        return at;
    }

    public RelativePath resolve(RelativePath below) {
        return append(below.names());
    }

    /// Removes the names of `ancestor`, with which this path must start.
    public RelativePath relativeTo(RelativePath ancestor) {
        if (!startsWith(ancestor)) {
            throw new IllegalArgumentException(this + " is not in " + ancestor);
        }
        return new RelativePath(names().subList(ancestor.depth, depth));
    }

    public boolean isRoot() {
        return depth == 0;
    }

    public int depth() {
        return depth;
    }

    /// @throws IllegalStateException if this path is the root
    public RelativePath parent() {
        if (parent == null) {
            throw new IllegalStateException("the root path has no parent");
        }
        return parent;
    }

    /// @throws IllegalStateException if this path is the root
    public Name name() {
        if (name == null) {
            throw new IllegalStateException("the root path has no name");
        }
        return name;
    }

    /// Whether this is `ancestor` or a path below it.
    public boolean startsWith(RelativePath ancestor) {
        return ancestor(ancestor.depth).equals(ancestor);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a shared ancestor ends the comparison early
    public boolean equals(@Nullable Object other) {
        if (!(other instanceof RelativePath that) || hash != that.hash || depth != that.depth) {
            return false;
        }
        for (RelativePath one = this, two = that; one != two && !one.isRoot(); one = one.parent(), two = two.parent()) {
            if (!one.name().equals(two.name())) {
                return false;
            }
        }
        return true;
    }

    @Override
    public int hashCode() {
        return hash;
    }

    /// Returns the names joined by `/`, or no bytes for the root.
    public Bytes toBytes() {
        int end = nameBytes() + Math.max(0, depth - 1);
        byte[] joined = new byte[end];
        for (RelativePath at = this; !at.isRoot(); at = at.parent()) {
            byte[] last = at.name().bytes().unsafeArray();
            end -= last.length;
            System.arraycopy(last, 0, joined, end, last.length);
            if (end > 0) {
                joined[--end] = '/';
            }
        }
        return Bytes.wrap(joined);
    }

    private int nameBytes() {
        int sum = 0;
        for (RelativePath at = this; !at.isRoot(); at = at.parent()) {
            sum += at.name().bytes().size();
        }
        return sum;
    }

    /// Estimates the heap bytes of this path, including its ancestors.
    public int heapBytes() {
        return heapBytes;
    }

    /// Estimates the heap bytes of this path without its ancestors. Use this if the parent is in memory anyway, as
    /// the path of a watched directory is.
    public int ownHeapBytes() {
        return parent == null ? 0 : heapBytes - parent.heapBytes;
    }

    /// Estimates the heap bytes that this path occupies in a response, both as a list of names and as text.
    public int weight() {
        return 64 * depth + 4 * nameBytes();
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a shared ancestor ends the comparison early
    public int compareTo(RelativePath other) {
        int order = Integer.compare(depth, other.depth);
        for (RelativePath one = ancestor(other.depth), two = other.ancestor(depth);
                one != two && !one.isRoot();
                one = one.parent(), two = two.parent()) {
            int outer = one.name().compareTo(two.name());
            order = outer == 0 ? order : outer;
        }
        return order;
    }

    /// Returns the path as printable text, in the form that [Escaped] describes.
    @Override
    public String toString() {
        return Escaped.of(toBytes());
    }
}
