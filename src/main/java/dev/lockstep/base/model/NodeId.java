package dev.lockstep.base.model;

import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The name of a node, chosen by the administrator.
///
/// @param value 1 to 63 characters from `a-z 0-9 . _ -`, beginning with a letter or digit
public record NodeId(String value) implements Comparable<NodeId> {
    private static final Pattern FORM = Pattern.compile("[a-z0-9][a-z0-9._-]{0,62}");

    /// @throws IllegalArgumentException if the value is not a valid node name
    public NodeId {
        if (!FORM.matcher(value).matches()) {
            throw new IllegalArgumentException(
                    "not a valid node id (expected 1 to 63 characters from a-z 0-9 . _ -): " + value);
        }
    }

    /// Parses a node name that a user typed. Upper case is converted to lower case.
    ///
    /// @throws IllegalArgumentException if the text is malformed; the message shows the correct form
    public static NodeId typed(String text) {
        String name = text.strip().toLowerCase(Locale.ROOT);
        if (!FORM.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "not a valid node id: " + text + "; use 1 to 63 characters from a-z 0-9 . _ -, such as server1");
        }
        return new NodeId(name);
    }

    @Override
    public int compareTo(NodeId other) {
        return value.compareTo(other.value);
    }

    @Override
    public String toString() {
        return value;
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof NodeId that && value.equals(that.value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }
}
