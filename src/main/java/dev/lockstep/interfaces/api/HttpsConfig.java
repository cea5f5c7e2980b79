package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The HTTPS address of the API for other machines, with its certificate.
///
/// @param certificate the PEM file that contains the certificate and its chain
/// @param key the PEM file that contains the unencrypted private key in PKCS #8 format
/// @param keys a key store with the key and the certificates from the two files
/// @param digests the digests of the two files from which the key store was loaded
public record HttpsConfig(Address address, Path certificate, Path key, KeyStore keys, List<Digest> digests) {
    /// The `KeyStore` API requires a password. The password does not affect security, because the key store
    /// exists only in memory.
    static final String PASSWORD = "lockstep";

    private static final String ALIAS = "https";
    private static final Pattern PEM_KEY =
            Pattern.compile("-----BEGIN PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END PRIVATE KEY-----");

    /// Reads the certificate file and the key file, and checks that the key matches the certificate.
    public static HttpsConfig of(Address address, Path certificate, Path key) throws InvalidConfiguration {
        Bytes savedCertificate = read(certificate);
        Bytes savedKey = read(key);
        try {
            List<? extends Certificate> chain = List.copyOf(
                    CertificateFactory.getInstance("X.509").generateCertificates(certificates(savedCertificate)));
            if (chain.isEmpty()) {
                throw new InvalidConfiguration("no certificate was found in " + certificate);
            }
            Matcher found = PEM_KEY.matcher(pem(savedKey));
            if (!found.find()) {
                throw new InvalidConfiguration("no private key in PKCS #8 format was found in " + key
                        + "; convert the key with: openssl pkcs8 -topk8 -nocrypt -in " + key);
            }
            byte[] encoded = Base64.getMimeDecoder().decode(found.group(1));
            PrivateKey parsed = KeyFactory.getInstance(
                            chain.getFirst().getPublicKey().getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(encoded));
            if (!isFor(parsed, chain.getFirst().getPublicKey())) {
                throw new InvalidConfiguration(key + " is not the key of the certificate in " + certificate);
            }
            return new HttpsConfig(
                    address, certificate, key, store(parsed, chain), digests(savedCertificate, savedKey));
        } catch (GeneralSecurityException | IllegalArgumentException unfit) {
            throw new InvalidConfiguration(certificate + " and " + key + " cannot be used: " + unfit.getMessage());
        }
    }

    private static Bytes read(Path file) throws InvalidConfiguration {
        try {
            return Bytes.wrap(Files.readAllBytes(file));
        } catch (IOException unreadable) {
            throw new InvalidConfiguration("cannot read " + unreadable.getMessage());
        }
    }

    private static List<Digest> digests(Bytes savedCertificate, Bytes savedKey) {
        return List.of(Digest.of(savedCertificate), Digest.of(savedKey));
    }

    /// Normalizes the text of a certificate file. If the file is not in PEM format, its bytes are passed on
    /// unchanged, because the file may be in the binary DER format.
    private static InputStream certificates(Bytes saved) {
        String text = pem(saved);
        return new ByteArrayInputStream(
                text.contains("-----BEGIN") ? text.getBytes(StandardCharsets.UTF_8) : saved.toArray());
    }

    private static String pem(Bytes saved) {
        return String.join("\n", SavedText.of(saved).lines()) + "\n";
    }

    /// Reads the certificate file and the key file again. The key is loaded only if a file has changed, because
    /// the key store encrypts it with a deliberately slow password hash.
    HttpsConfig renewed() throws InvalidConfiguration {
        return digests(read(certificate), read(key)).equals(digests) ? this : of(address, certificate, key);
    }

    X509Certificate serverCertificate() {
        try {
            return (X509Certificate) keys.getCertificate(ALIAS);
        } catch (KeyStoreException unexpected) {
            throw new IllegalStateException("the key store has not been loaded", unexpected);
        }
    }

    boolean isSelfSigned() {
        return serverCertificate()
                .getIssuerX500Principal()
                .equals(serverCertificate().getSubjectX500Principal());
    }

    /// Returns the SHA-256 hash of the certificate, in hexadecimal.
    String fingerprint() {
        try {
            return HexFormat.of()
                    .formatHex(
                            Digest.digester().digest(keys.getCertificate(ALIAS).getEncoded()));
        } catch (GeneralSecurityException unexpected) {
            throw new IllegalStateException("the certificate passed validation, but cannot be encoded", unexpected);
        }
    }

    boolean isSame(HttpsConfig other) throws KeyStoreException {
        return Arrays.equals(keys.getCertificateChain(ALIAS), other.keys.getCertificateChain(ALIAS));
    }

    private static boolean isFor(PrivateKey key, PublicKey certified) throws GeneralSecurityException {
        if (key instanceof RSAKey own && certified instanceof RSAKey shown) {
            return own.getModulus().equals(shown.getModulus());
        }
        Signature signature = Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "EdDSA");
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        return signature.verify(signed);
    }

    private static KeyStore store(PrivateKey key, List<? extends Certificate> chain) throws InvalidConfiguration {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            store.setKeyEntry(ALIAS, key, PASSWORD.toCharArray(), chain.toArray(Certificate[]::new));
            return store;
        } catch (IOException | GeneralSecurityException unfit) {
            throw new InvalidConfiguration("the certificate of the API cannot be used: " + unfit.getMessage());
        }
    }
}
