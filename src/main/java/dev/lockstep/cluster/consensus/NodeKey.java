package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.StoreId;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.HexFormat;

/// The private key that proves the identity of a node, with a certificate for its public key. The certificate is
/// self-signed, because members trust known keys instead of a certificate authority.
public record NodeKey(PrivateKey key, X509Certificate certificate) {
    private static final int STORE_BYTES = 16;

    /// Returns the id of the node's state directory (the *store id*), which is derived from this key.
    public StoreId store() {
        return storeOf(certificate.getPublicKey());
    }

    /// Derives the id of a node's state directory from the node's public key. The id is the first 128 bits of the
    /// key's SHA-256 digest.
    public static StoreId storeOf(PublicKey key) {
        byte[] digest = Digest.digester().digest(key.getEncoded());
        return new StoreId(HexFormat.of().formatHex(digest, 0, STORE_BYTES));
    }
}
