package dev.lockstep.base.model;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A path inside a folder, as a list of names starting at the folder's root. [#ROOT] is the folder itself.
public final class RelativePath implements Comparable<RelativePath> {
    public static final RelativePath ROOT = new RelativePath(List.of());

    private final List<Name> names;
    private final int depth;
    /// The parent and the hash code are computed on first use and cached, because every file operation needs
    /// both.
    private @Nullable RelativePath parent;

    private int hash;

    /// @param names one [Name] per level, outermost first
    public RelativePath(List<Name> names) {
        this.names = List.copyOf(names);
        this.depth = names.size();
    }

    public List<Name> names() {
        return names;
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
        Name[] all = names.toArray(new Name[names.size() + 1]);
        all[names.size()] = name;
        RelativePath child = new RelativePath(List.of(all));
        child.parent = this;
        return child;
    }

    /// Appends the names of another path.
    public RelativePath resolve(RelativePath below) {
        return new RelativePath(
                Stream.concat(names.stream(), below.names.stream()).toList());
    }

    /// Removes the names of `ancestor`, with which this path must start.
    public RelativePath relativeTo(RelativePath ancestor) {
        if (!startsWith(ancestor)) {
            throw new IllegalArgumentException(this + " is not in " + ancestor);
        }
        return new RelativePath(names.subList(ancestor.depth, depth));
    }

    public boolean isRoot() {
        return depth == 0;
    }

    public int depth() {
        return depth;
    }

    /// @throws IllegalStateException if this path is the root
    public RelativePath parent() {
        requireBelowRoot();
        RelativePath known = parent;
        if (known == null) {
            known = new RelativePath(names.subList(0, depth - 1));
            parent = known;
        }
        return known;
    }

    /// @throws IllegalStateException if this path is the root
    public Name name() {
        requireBelowRoot();
        return names.get(depth - 1);
    }

    /// Whether this is `ancestor` or a path below it.
    public boolean startsWith(RelativePath ancestor) {
        boolean isSame = depth >= ancestor.depth;
        for (int i = ancestor.depth - 1; isSame && i >= 0; i--) {
            isSame = names.get(i).equals(ancestor.names.get(i));
        }
        return isSame;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof RelativePath that && depth == that.depth && startsWith(that));
    }

    @Override
    public int hashCode() {
        if (hash == 0) {
            int computed = 1;
            for (int i = 0; i < depth; i++) {
                computed = 31 * computed + names.get(i).hashCode();
            }
            hash = computed;
        }
        return hash;
    }

    /// Returns the names joined by `/`, or no bytes for the root.
    public Bytes toBytes() {
        int size = Math.max(0, names.size() - 1);
        for (Name name : names) {
            size += name.bytes().size();
        }
        byte[] joined = new byte[size];
        int at = 0;
        for (Name name : names) {
            if (at > 0) {
                joined[at++] = '/';
            }
            System.arraycopy(
                    name.bytes().unsafeArray(), 0, joined, at, name.bytes().size());
            at += name.bytes().size();
        }
        return Bytes.wrap(joined);
    }

    /// Estimates the heap bytes that this path occupies in a response, both as a list of names and as text.
    public int weight() {
        int weight = 0;
        for (Name name : names) {
            weight += 64 + 4 * name.bytes().size();
        }
        return weight;
    }

    private void requireBelowRoot() {
        if (isRoot()) {
            throw new IllegalStateException("the root path has no parent and no name");
        }
    }

    @Override
    public int compareTo(RelativePath other) {
        int common = Math.min(depth(), other.depth());
        for (int i = 0; i < common; i++) {
            int order = names.get(i).compareTo(other.names.get(i));
            if (order != 0) {
                return order;
            }
        }
        return Integer.compare(depth(), other.depth());
    }

    /// Returns the path as printable text, in the form that [Escaped] describes.
    @Override
    public String toString() {
        return Escaped.of(toBytes());
    }
}
