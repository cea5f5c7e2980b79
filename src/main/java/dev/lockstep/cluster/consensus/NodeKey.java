package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.StoreId;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.HexFormat;

/// The key that proves the identity of a node, with a certificate for its public half. The certificate is signed
/// by the key itself: members trust known keys, not an authority.
public record NodeKey(PrivateKey key, X509Certificate certificate) {
    private static final int STORE_BYTES = 16;

    /// The store whose id is derived from this key.
    public StoreId store() {
        return storeOf(certificate.getPublicKey());
    }

    /// The first 128 bits of the SHA-256 of the public key.
    public static StoreId storeOf(PublicKey key) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(key.getEncoded());
            return new StoreId(HexFormat.of().formatHex(digest, 0, STORE_BYTES));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java runtime has SHA-256", missing);
        }
    }
}
