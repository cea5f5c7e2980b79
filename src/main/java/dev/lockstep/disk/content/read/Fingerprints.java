package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Lets a node recognize a large content again without a second SHA-256 pass. While the node computes a digest, it
/// also computes a GMAC (NIST SP 800-38D) of the same bytes, which is several times faster. The key and the
/// fingerprints never leave this process, so nobody can construct other bytes with the same fingerprint. Thread-safe.
public final class Fingerprints {
    private static final long BYTES_MIN = 1 << 20;
    private static final int KNOWN_MAX = 4096;
    private static final int BLOCK_BYTES = 32 << 10;
    private static final int KEY_BYTES = 16;
    private static final int NONCE_BYTES = 12;

    private final SequencedMap<Digest, Bytes> known = new LinkedHashMap<>();
    private @Nullable SecretKeySpec key;

    /// Computes the digest of bytes that are passed in order. Not thread-safe.
    public record Hashing(Consumer<ByteBuffer> update, Supplier<Digest> finish) {}

    /// Begins a SHA-256 pass, as bytes from another machine always need it.
    public Hashing first(long sizeBytes) {
        MessageDigest digester = Digest.digester();
        Optional<Fingerprint> print = begin(sizeBytes);
        return new Hashing(
                bytes -> {
                    print.ifPresent(one -> one.update(bytes));
                    digester.update(bytes);
                },
                () -> {
                    Digest digest = Digest.finish(digester);
                    print.ifPresent(one -> one.remember(digest));
                    return digest;
                });
    }

    /// Begins to hash bytes that this node has probably hashed before. If they differ from the expected content,
    /// the result is some other digest.
    public Hashing again(Content.File expected) {
        Bytes before = known(expected.digest());
        if (before == null) {
            return first(expected.sizeBytes());
        }
        Fingerprint print = new Fingerprint();
        return new Hashing(
                print::update, () -> print.finish().equals(before) ? expected.digest() : Digest.of(Bytes.EMPTY));
    }

    /// Begins a fingerprint beside the caller's own SHA-256 pass. Returns empty for a small file.
    public Optional<Fingerprint> begin(long sizeBytes) {
        return sizeBytes > BYTES_MIN ? Optional.of(new Fingerprint()) : Optional.empty();
    }

    private synchronized @Nullable Bytes known(Digest digest) {
        return known.get(digest);
    }

    /// Makes the next check of the content compute its SHA-256.
    public synchronized void forget(Digest digest) {
        known.remove(digest);
    }

    private synchronized void put(Digest digest, Bytes print) {
        known.putLast(digest, print);
        if (known.size() > KNOWN_MAX) {
            known.pollFirstEntry();
        }
    }

    private synchronized SecretKeySpec key() {
        if (key == null) {
            byte[] secret = new byte[KEY_BYTES];
            new SecureRandom().nextBytes(secret);
            key = new SecretKeySpec(secret, "AES");
        }
        return key;
    }

    /// The JDK buffers all input of a GMAC, so each block gets a tag of its own, and the next block begins with
    /// that tag.
    public final class Fingerprint {
        private final ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
        private @Nullable Cipher cipher;
        private long blocks;

        private Fingerprint() {}

        /// Adds the remaining bytes of the buffer, without consuming them.
        public void update(ByteBuffer bytes) {
            for (int at = bytes.position(); at < bytes.limit(); ) {
                int length = Math.min(bytes.limit() - at, block.remaining());
                block.put(bytes.slice(at, length));
                at += length;
                if (!block.hasRemaining()) {
                    Bytes tag = finish();
                    block.clear().put(tag.unsafeArray());
                }
            }
        }

        /// @param digest the SHA-256 of exactly the bytes that were added
        public void remember(Digest digest) {
            put(digest, finish());
        }

        private Bytes finish() {
            try {
                cipher = cipher == null ? Cipher.getInstance("AES/GCM/NoPadding") : cipher;
                cipher.init(
                        Cipher.ENCRYPT_MODE,
                        key(),
                        new GCMParameterSpec(
                                Byte.SIZE * KEY_BYTES,
                                ByteBuffer.allocate(NONCE_BYTES)
                                        .putLong(blocks++)
                                        .array()));
                cipher.updateAAD(block.array(), 0, block.position());
                return Bytes.wrap(cipher.doFinal());
            } catch (GeneralSecurityException missing) {
                throw new IllegalStateException("this JDK does not provide AES-GCM", missing);
            }
        }
    }
}
