package dev.lockstep.base.model;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The cryptographic hash that identifies the content of a file.
///
/// @param bytes one byte that identifies the algorithm, followed by the hash value; algorithm 1 is SHA-256, whose
///     value has 32 bytes
public record Digest(Bytes bytes) implements Comparable<Digest> {
    private static final byte SHA_256 = 1;
    private static final int SHA_256_BYTES = 32;
    private static final MessageDigest FRESH = fresh();

    /// @throws IllegalArgumentException if the algorithm or the length is unknown
    public Digest {
        if (bytes.size() != SHA_256_BYTES + 1 || bytes.at(0) != SHA_256) {
            throw new IllegalArgumentException("the digest has an unknown algorithm or length: " + bytes);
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

    /// Returns a digest that identifies a sequence of contents.
    public static Digest ofAll(Stream<Content.File> contents) {
        MessageDigest digester = digester();
        contents.forEach(one -> digester.update(one.digest().bytes.unsafeArray()));
        return finish(digester);
    }

    /// Returns a new SHA-256 digester. Pass the digester to [#finish] to get the result. This method clones a
    /// prototype, which is ten times as fast as looking up the security provider.
    public static MessageDigest digester() {
        return continuing(FRESH);
    }

    /// Clones a digester, including the state from the data hashed so far. The original is not modified.
    public static MessageDigest continuing(MessageDigest digester) {
        try {
            return (MessageDigest) digester.clone();
        } catch (CloneNotSupportedException ofThisProvider) {
            throw new IllegalStateException("this JDK cannot clone a SHA-256 digester", ofThisProvider);
        }
    }

    private static MessageDigest fresh() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("this JDK does not provide SHA-256", missing);
        }
    }

    public static Digest finish(MessageDigest digester) {
        byte[] value = digester.digest();
        byte[] tagged = new byte[value.length + 1];
        tagged[0] = SHA_256;
        System.arraycopy(value, 0, tagged, 1, value.length);
        return new Digest(Bytes.wrap(tagged));
    }

    /// Parses the hexadecimal form that [#toString()] returns.
    ///
    /// @throws IllegalArgumentException if the text is not a digest
    public static Digest parse(String hex) {
        return new Digest(Bytes.wrap(java.util.HexFormat.of().parseHex(hex)));
    }

    /// Returns the first 64 bits of the hash value, as a compact key for large sets. The algorithm byte is
    /// skipped.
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

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Digest that && bytes.equals(that.bytes);
    }

    @Override
    public int hashCode() {
        return bytes.hashCode();
    }
}
