package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.disk.state.DamagedFile;
import dev.lockstep.disk.state.DurableFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.util.HexFormat;
import java.util.Optional;

/// The file with the node's private key. The file is in the state directory, and is readable only by the user
/// that runs the node. The format is PKCS #12, so that other programs can read the key.
public final class KeyFile {
    static final String FILE = "keys/node.p12";
    private static final String ALIAS = "node";
    /// This password is not a secret. The file's permissions protect the key, but PKCS #12 requires a password.
    private static final char[] PASSWORD = "lockstep".toCharArray();

    private KeyFile() {}

    /// Reads the key. The file is opened without a prior existence check, because `Files.exists` ignores the
    /// Linux capabilities that give the service read access.
    ///
    /// @return empty if the key file does not exist
    static Optional<NodeKey> read(Path state) throws IOException {
        Path file = state.resolve(FILE);
        try (InputStream in = Files.newInputStream(file)) {
            KeyStore kept = KeyStore.getInstance("PKCS12");
            kept.load(in, PASSWORD);
            if (kept.getKey(ALIAS, PASSWORD) instanceof PrivateKey key
                    && kept.getCertificate(ALIAS) instanceof X509Certificate certificate) {
                return Optional.of(new NodeKey(key, certificate));
            }
            throw damaged(file);
        } catch (NoSuchFileException missing) {
            return Optional.empty();
        } catch (AccessDeniedException denied) {
            throw new IOException(
                    "the key " + file + " cannot be read by user " + System.getProperty("user.name"), denied);
        } catch (GeneralSecurityException | IOException unreadable) {
            throw damaged(file);
        }
    }

    private static DamagedFile damaged(Path file) {
        return new DamagedFile(
                file,
                "this node cannot authenticate itself; run this on a healthy server: lockstep members replace"
                        + " NODE");
    }

    /// Reads the key, or generates a key and stores it durably if there is none.
    public static NodeKey readOrMake(DurableFiles files, Path state) throws IOException {
        Optional<NodeKey> known = read(state);
        if (known.isPresent()) {
            return known.get();
        }
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair pair = generator.generateKeyPair();
            NodeKey made = new NodeKey(pair.getPrivate(), certificate(pair));
            KeyStore kept = KeyStore.getInstance("PKCS12");
            kept.load(null, PASSWORD);
            kept.setKeyEntry(ALIAS, made.key(), PASSWORD, new Certificate[] {made.certificate()});
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            kept.store(out, PASSWORD);
            Path file = state.resolve(FILE);
            Files.createDirectories(file.getParent());
            files.write(file, Bytes.wrap(out.toByteArray()));
            return made;
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java runtime does not support P-256 or PKCS #12", missing);
        }
    }

    // --- the certificate: X.509 (RFC 5280) in DER, self-signed, without an expiry date ---

    private static final byte[] ECDSA_WITH_SHA256 = sequence(HexFormat.of().parseHex("06082a8648ce3d040302"));

    private static X509Certificate certificate(KeyPair pair) throws GeneralSecurityException {
        byte[] name = sequence(tagged(0x31, sequence(HexFormat.of().parseHex("0603550403"), text(0x0c, "lockstep"))));
        byte[] body = sequence(
                tagged(0xa0, new byte[] {2, 1, 2}),
                new byte[] {2, 1, 1},
                ECDSA_WITH_SHA256,
                name,
                sequence(text(0x18, "20260101000000Z"), text(0x18, "99991231235959Z")),
                name,
                pair.getPublic().getEncoded());
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(pair.getPrivate());
        signature.update(body);
        byte[] whole = sequence(body, ECDSA_WITH_SHA256, tagged(0x03, new byte[] {0}, signature.sign()));
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(whole));
    }

    private static byte[] sequence(byte[]... parts) {
        return tagged(0x30, parts);
    }

    private static byte[] text(int tag, String value) {
        return tagged(tag, value.getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] tagged(int tag, byte[]... parts) {
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            value.writeBytes(part);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        int length = value.size();
        if (length > 0xff) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length > 0x7f) {
            out.write(0x81);
        }
        out.write(length);
        out.writeBytes(value.toByteArray());
        return out.toByteArray();
    }
}
