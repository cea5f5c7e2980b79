package dev.lockstep.base.model;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.text.Normalizer;
import org.jspecify.annotations.Nullable;

/// The name of an entry within its directory. A name consists of 1 to 255 bytes, exactly as the file system
/// stores them. No encoding is assumed, and no Unicode normalization is applied.
public record Name(Bytes bytes) implements Comparable<Name> {
    public static final int BYTES_MAX = 255;

    /// @throws IllegalArgumentException if the name is not valid on Linux, or is `.` or `..`
    public Name {
        if (!isValid(bytes)) {
            throw new IllegalArgumentException("not a valid file name: " + Escaped.of(bytes));
        }
    }

    public static Name of(String text) {
        return new Name(Bytes.utf8(text));
    }

    public static boolean isValid(Bytes bytes) {
        int size = bytes.size();
        if (size == 0 || size > BYTES_MAX) {
            return false;
        }
        for (int i = 0; i < size; i++) {
            if (bytes.at(i) == 0 || bytes.at(i) == '/') {
                return false;
            }
        }
        boolean isDot = size == 1 && bytes.at(0) == '.';
        boolean isDotDot = size == 2 && bytes.at(0) == '.' && bytes.at(1) == '.';
        return !isDot && !isDotDot;
    }

    public int heapBytes() {
        return 16 + bytes.heapBytes();
    }

    public boolean isUtf8() {
        try {
            StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes.unsafeArray()));
            return true;
        } catch (CharacterCodingException malformed) {
            return false;
        }
    }

    /// Overridden for speed. Each edit compares many names, and the `equals` method that Java generates for
    /// records is slow.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Name name && bytes.equals(name.bytes);
    }

    @Override
    public int hashCode() {
        return bytes.hashCode();
    }

    @Override
    public int compareTo(Name other) {
        return bytes.compareTo(other.bytes);
    }

    /// Returns the name as printable text, in the form that [Escaped] describes.
    @Override
    public String toString() {
        return Escaped.of(bytes);
    }

    /// Returns the form in which Windows and macOS compare names. `String.toUpperCase` would equate `ß` with `SS`.
    public static String folded(String name) {
        StringBuilder folded = new StringBuilder();
        Normalizer.normalize(name, Normalizer.Form.NFD)
                .codePoints()
                .map(Character::toUpperCase)
                .forEach(folded::appendCodePoint);
        return folded.toString();
    }
}
