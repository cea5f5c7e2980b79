package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.PeerCalls;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The shared secret by which machines recognize each other before they are cluster members. The secret is never
/// transmitted. Instead, each message carries a proof, which is an HMAC (RFC 2104) over the keys of its sender
/// and its receiver. TLS has authenticated both keys, so the proof is useless on a connection between any other
/// machines.
///
/// The file may contain several secrets (see [SecretFile]), and two machines need one secret in common. The file
/// is read for each message, so a change takes effect without a restart. Thread-safe.
public record Secret(Path file) {
    /// The minimum length of a secret, in characters. Anyone who answers at an address in `--with` receives an
    /// HMAC that was made with the secret, and could find a short secret by offline brute force.
    static final int LENGTH_MIN = 32;

    private static final int SECRETS_MAX = 8;
    private static final int FILE_BYTES_MAX = 8192;
    private static final String ALGORITHM = "HmacSHA256";

    /// @throws IOException if the file has no usable secret; the message explains how to create one
    public void require() throws IOException {
        var _ = secrets();
    }

    /// Returns whether the file contains only comments. A member with such a file runs, but does not admit any
    /// machine.
    public boolean hasOnlyComments() throws IOException {
        return read().hasOnlyComments();
    }

    /// Returns the reason why a member with this file cannot admit machines, or empty if the file has a usable
    /// secret.
    public Optional<String> problem() {
        try {
            require();
            return Optional.empty();
        } catch (IOException unusable) {
            return Optional.of("`lockstep up` cannot add machines through this node: " + unusable.getMessage());
        }
    }

    /// Returns warnings about lines that may not be meant as secrets. See [SecretFile#doubts].
    public List<String> doubts() throws IOException {
        return read().doubts();
    }

    /// Returns the message together with one proof (an HMAC) for each secret in the file.
    Bytes prove(Bytes message, StoreId sender, StoreId receiver) throws IOException {
        Wire.Proven.Builder proven = Wire.Proven.newBuilder().setMessage(Messages.share(message));
        for (String secret : secrets()) {
            proven.addProofs(Messages.share(proof(secret, sender, receiver)));
        }
        return Messages.encode(proven.build());
    }

    /// Verifies the proofs of a received message.
    ///
    /// @param sender the sender, as authenticated by the connection
    /// @return the message without its proofs
    /// @throws PeerCalls.Refused if the sender knows none of the secrets
    Bytes check(Bytes received, StoreId sender, StoreId receiver) throws IOException {
        Wire.Proven proven = Messages.decode(Wire.Proven.parser(), received);
        for (String secret : secrets()) {
            byte[] expected = proof(secret, sender, receiver).unsafeArray();
            if (proven.getProofsList().stream().anyMatch(one -> MessageDigest.isEqual(expected, one.toByteArray()))) {
                return Messages.copy(proven.getMessage());
            }
        }
        throw new PeerCalls.Refused("the two machines have no secret in common: give them the same --secret-file");
    }

    private static Bytes proof(String secret, StoreId sender, StoreId receiver) {
        try {
            Mac mac = Mac.getInstance(ALGORITHM);
            mac.init(new SecretKeySpec(Bytes.utf8(secret).unsafeArray(), ALGORITHM));
            return Bytes.wrap(mac.doFinal(
                    Bytes.utf8("lockstep up from " + sender + " to " + receiver).unsafeArray()));
        } catch (GeneralSecurityException missing) {
            throw new IllegalStateException("this Java runtime does not support " + ALGORITHM, missing);
        }
    }

    private List<String> secrets() throws IOException {
        SecretFile saved = read();
        if (saved.hasOnlyComments()) {
            throw unusable("has only comments, and a comment is not a secret");
        }
        if (saved.secrets().isEmpty()) {
            throw unusable("is empty");
        }
        if (saved.secrets().size() > SECRETS_MAX) {
            throw unusable("has more than " + SECRETS_MAX + " secrets");
        }
        List<String> secrets = new ArrayList<>();
        for (SecretFile.Line line : saved.secrets()) {
            if (!secrets.addAll(
                    line.forms().filter(form -> form.length() >= LENGTH_MIN).toList())) {
                throw unusable("needs " + LENGTH_MIN + " random characters or more in each line that is not a comment"
                        + " (\"# text\"), and line " + line.number() + " is shorter");
            }
        }
        return secrets;
    }

    private SecretFile read() throws IOException {
        Bytes saved = bytes();
        if (saved.size() > FILE_BYTES_MAX) {
            throw unusable("has more than " + FILE_BYTES_MAX + " bytes");
        }
        return new SecretFile(saved);
    }

    private Bytes bytes() throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return Bytes.wrap(in.readNBytes(FILE_BYTES_MAX + 1));
        } catch (NoSuchFileException missing) {
            throw unusable("does not exist");
        } catch (AccessDeniedException denied) {
            throw new IOException(
                    "the secret file " + file + " cannot be read by user " + System.getProperty("user.name"), denied);
        } catch (IOException unreadable) {
            throw unusable("cannot be read (" + unreadable.getMessage() + ")");
        }
    }

    private IOException unusable(String why) {
        return new IOException("the secret file " + file + " " + why
                + ": generate a secret with `openssl rand -hex 32`, and copy the file to every machine");
    }
}
