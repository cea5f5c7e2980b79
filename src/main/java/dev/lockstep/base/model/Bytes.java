package dev.lockstep.base.model;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/// An immutable sequence of bytes with value equality, ordered as unsigned bytes.
public final class Bytes implements Comparable<Bytes> {
    public static final Bytes EMPTY = new Bytes(new byte[0]);

    private final byte[] array;
    /// The cached hash code, or 0 before the first call of [#hashCode()].
    private int hash;

    /// The cached digest, or null before the first call of [Digest#of]. The cache avoids hashing a small file
    /// again at each stage of replication.
    @Nullable
    Digest digest;

    private Bytes(byte[] array) {
        this.array = array;
    }

    /// Takes ownership of `array`: the caller must not write to it again.
    public static Bytes wrap(byte[] array) {
        return array.length == 0 ? EMPTY : new Bytes(array);
    }

    public static Bytes copyOf(ByteBuffer buffer) {
        byte[] copy = new byte[buffer.remaining()];
        buffer.get(copy);
        return wrap(copy);
    }

    public static Bytes utf8(String text) {
        return wrap(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Encodes a number as eight bytes, most significant first.
    public static Bytes ofLong(long number) {
        return wrap(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }

    public int size() {
        return array.length;
    }

    public int heapBytes() {
        return 48 + array.length;
    }

    public byte at(int index) {
        return array[index];
    }

    public byte[] toArray() {
        return array.clone();
    }

    /// Returns the backing array without copying it. The caller must not modify the array.
    public byte[] unsafeArray() {
        return array;
    }

    public ByteBuffer buffer() {
        return ByteBuffer.wrap(array).asReadOnlyBuffer();
    }

    public Bytes slice(int from, int to) {
        return wrap(Arrays.copyOfRange(array, from, to));
    }

    public Bytes concat(Bytes end) {
        byte[] both = Arrays.copyOf(array, size() + end.size());
        System.arraycopy(end.array, 0, both, size(), end.size());
        return wrap(both);
    }

    public String toUtf8() {
        return new String(array, StandardCharsets.UTF_8);
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(array, other.array);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes bytes && Arrays.equals(array, bytes.array);
    }

    /// Computes an FNV-1a hash. [Arrays#hashCode(byte[])] would produce many collisions for keys that contain
    /// inode numbers, because such keys often differ in only two adjacent bytes.
    @Override
    public int hashCode() {
        if (hash == 0) {
            int computed = 0x811c9dc5;
            for (byte one : array) {
                computed = (computed ^ (one & 0xff)) * 0x01000193;
            }
            hash = computed;
        }
        return hash;
    }

    @Override
    public String toString() {
        return HexFormat.of().formatHex(array);
    }
}
