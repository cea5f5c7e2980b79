package dev.lockstep.base.model;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Comparator;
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

    /// The attribute in which Samba stores Windows permissions. Losing it can open a file to everybody.
    public static final Bytes NTACL = Bytes.utf8("security.NTACL");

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
    /// name). While the merged attributes exceed [#BYTES_MAX], the largest one other than [#NTACL] is dropped.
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
        ExtendedAttributes result = fitting(merged);
        return result.equals(now) ? now : result;
    }

    /// Returns these attributes of an old version, for a file that has the attributes `live` now. An old version
    /// without Windows permissions may be older than their replication, so the file keeps its permissions.
    public ExtendedAttributes restoredOver(ExtendedAttributes live) {
        Bytes permissions = live.isEmpty() ? null : live.toMap().get(NTACL);
        if (permissions == null) {
            return this;
        }
        SortedMap<Bytes, Bytes> restored = toMap();
        restored.putIfAbsent(NTACL, permissions);
        return fitting(restored);
    }

    private static ExtendedAttributes fitting(SortedMap<Bytes, Bytes> values) {
        while (size(values) > BYTES_MAX) {
            values.remove(values.entrySet().stream()
                    .filter(one -> !one.getKey().equals(NTACL))
                    .max(Map.Entry.<Bytes, Bytes>comparingByValue(Comparator.comparingInt(Bytes::size))
                            .thenComparing(Map.Entry::getKey))
                    .orElseThrow()
                    .getKey());
        }
        return of(values);
    }

    private static int size(Map<Bytes, Bytes> values) {
        return values.entrySet().stream()
                .mapToInt(one -> sizeOf(one.getKey(), one.getValue()))
                .sum();
    }

    private static Bytes encode(SortedMap<Bytes, Bytes> values) {
        ByteBuffer out = ByteBuffer.allocate(size(values));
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
