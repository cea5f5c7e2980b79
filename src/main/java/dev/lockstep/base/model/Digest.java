package dev.lockstep.base.model;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/// The identity hash of a content: one byte that names the algorithm, then its value.
///
/// @param bytes tag and value; tag 1 is SHA-256 with 32 bytes
public record Digest(Bytes bytes) implements Comparable<Digest> {
    private static final byte SHA_256 = 1;
    private static final int SHA_256_BYTES = 32;
    private static final MessageDigest FRESH = fresh();

    /// @throws IllegalArgumentException if the algorithm or the length is unknown
    public Digest {
        if (bytes.size() != SHA_256_BYTES + 1 || bytes.at(0) != SHA_256) {
            throw new IllegalArgumentException("unknown digest: " + bytes);
        }
    }

    public static Digest of(Bytes content) {
        Digest known = content.digest;
        if (known == null) {
            MessageDigest digester = digester();
            digester.update(content.unsafeArray());
            known = finish(digester);
            content.digest = known;
        }
        return known;
    }

    /// A new digester for [#finish]. Cloning one takes a tenth of the time of looking up its provider.
    public static MessageDigest digester() {
        return continuing(FRESH);
    }

    /// A digester that continues where another one is, and leaves that unchanged.
    public static MessageDigest continuing(MessageDigest digester) {
        try {
            return (MessageDigest) digester.clone();
        } catch (CloneNotSupportedException ofThisProvider) {
            throw new IllegalStateException("the SHA-256 of the JDK can be cloned", ofThisProvider);
        }
    }

    private static MessageDigest fresh() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java platform has SHA-256", missing);
        }
    }

    public static Digest finish(MessageDigest digester) {
        byte[] value = digester.digest();
        byte[] tagged = new byte[value.length + 1];
        tagged[0] = SHA_256;
        System.arraycopy(value, 0, tagged, 1, value.length);
        return new Digest(Bytes.wrap(tagged));
    }

    /// Parses [#toString()].
    ///
    /// @throws IllegalArgumentException if the text is no digest
    public static Digest parse(String hex) {
        return new Digest(Bytes.wrap(java.util.HexFormat.of().parseHex(hex)));
    }

    /// The first 64 bits of the value, as a compact key for large sets. The first byte names the algorithm.
    public long shortKey() {
        return bytes.buffer().getLong(1);
    }

    @Override
    public int compareTo(Digest other) {
        return bytes.compareTo(other.bytes);
    }

    @Override
    public String toString() {
        return bytes.toString();
    }

    /// Written by hand for speed, see the package.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Digest that && bytes.equals(that.bytes);
    }

    @Override
    public int hashCode() {
        return bytes.hashCode();
    }
}
