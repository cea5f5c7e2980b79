package dev.lockstep.base.model;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The replicated extended attributes (xattrs) of a file or directory. Immutable.
///
/// The encoded form is used in the log, in the catalog and in the folder index. It lists the attributes sorted by
/// name. Each has the length of its name (1 byte), the name, the length of its value (2 bytes) and the value.
public record ExtendedAttributes(Bytes encoded) {
    /// The maximum size of the encoded form. ext4 cannot store more than this for one file.
    public static final int BYTES_MAX = 4096;

    public static final ExtendedAttributes NONE = new ExtendedAttributes(Bytes.EMPTY);

    private static final int LENGTH_BYTES = 3;
    private static final int NAME_BYTES_MAX = 255;

    /// @throws IllegalArgumentException if the bytes are not a valid encoded form
    public ExtendedAttributes {
        if (encoded.size() > BYTES_MAX
                || (encoded.size() > 0 && !encode(decode(encoded)).equals(encoded))) {
            throw new IllegalArgumentException("the extended attributes are too large or not sorted");
        }
    }

    /// @throws IllegalArgumentException if the attributes exceed [#BYTES_MAX]
    public static ExtendedAttributes of(Map<Bytes, Bytes> values) {
        return values.isEmpty() ? NONE : new ExtendedAttributes(encode(new TreeMap<>(values)));
    }

    /// Returns how many bytes one attribute counts towards [#BYTES_MAX].
    public static int sizeOf(Bytes name, Bytes value) {
        return LENGTH_BYTES + name.size() + value.size();
    }

    public boolean isEmpty() {
        return encoded.size() == 0;
    }

    /// Returns a modifiable copy of the values, by attribute name.
    public SortedMap<Bytes, Bytes> toMap() {
        return decode(encoded);
    }

    /// Applies the difference between `before` and `now` to these attributes (a three-way merge by attribute
    /// name). If the merged attributes would exceed [#BYTES_MAX], the result is `now`.
    public ExtendedAttributes changed(ExtendedAttributes before, ExtendedAttributes now) {
        if (before.equals(now)) {
            return this;
        }
        SortedMap<Bytes, Bytes> merged = toMap();
        Map<Bytes, Bytes> removed = before.toMap();
        now.toMap().forEach((name, value) -> {
            if (!Objects.equals(value, removed.remove(name))) {
                merged.put(name, value);
            }
        });
        merged.keySet().removeAll(removed.keySet());
        Bytes result = encode(merged);
        return result.size() > BYTES_MAX || result.equals(now.encoded) ? now : new ExtendedAttributes(result);
    }

    private static Bytes encode(SortedMap<Bytes, Bytes> values) {
        ByteBuffer out = ByteBuffer.allocate(values.entrySet().stream()
                .mapToInt(one -> sizeOf(one.getKey(), one.getValue()))
                .sum());
        values.forEach((name, value) -> {
            if (name.size() == 0
                    || name.size() > NAME_BYTES_MAX
                    || name.toUtf8().contains("\0")) {
                throw new IllegalArgumentException("an extended attribute has an invalid name");
            }
            out.put((byte) name.size()).put(name.unsafeArray());
            out.putShort((short) value.size()).put(value.unsafeArray());
        });
        return Bytes.wrap(out.array());
    }

    private static SortedMap<Bytes, Bytes> decode(Bytes encoded) {
        SortedMap<Bytes, Bytes> values = new TreeMap<>();
        try {
            for (ByteBuffer in = encoded.buffer(); in.hasRemaining(); ) {
                Bytes name = take(in, Byte.toUnsignedInt(in.get()));
                values.put(name, take(in, Short.toUnsignedInt(in.getShort())));
            }
        } catch (BufferUnderflowException truncated) {
            throw new IllegalArgumentException("the extended attributes are truncated", truncated);
        }
        return values;
    }

    private static Bytes take(ByteBuffer in, int size) {
        byte[] taken = new byte[size];
        in.get(taken);
        return Bytes.wrap(taken);
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof ExtendedAttributes that && encoded.equals(that.encoded));
    }

    @Override
    public int hashCode() {
        return encoded.hashCode();
    }
}
