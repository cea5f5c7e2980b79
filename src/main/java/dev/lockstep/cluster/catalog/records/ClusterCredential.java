package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// An API credential that all servers accept.
///
/// @param role `read`, `write` or `admin`
/// @param secret the digest of the secret
/// @param directory the only directory that the credential may read; empty if the credential is not confined
public record ClusterCredential(String name, String role, Digest secret, Optional<RelativePath> directory) {
    public static final int COUNT_MAX = 10_000;

    private static final int PATH_BYTES_MAX = 1_024;
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,64}");

    public ClusterCredential {
        requireName(name);
        if (!Set.of("read", "write", "admin").contains(role)) {
            throw new IllegalArgumentException("unknown role: " + role);
        }
        if (directory.isPresent() && !role.equals("read")) {
            throw new IllegalArgumentException("a credential for one directory must have the role read");
        }
        if (directory.orElse(RelativePath.ROOT).toBytes().size() > PATH_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "the path of a credential may have at most " + PATH_BYTES_MAX + " bytes");
        }
    }

    public static void requireName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "a name must consist of 1 to 64 letters, digits, dots, hyphens and underscores");
        }
    }

    public Wire.Credential message() {
        Wire.Credential.Builder message =
                Wire.Credential.newBuilder().setName(name).setRole(role).setSecret(Messages.share(secret.bytes()));
        directory.ifPresent(path -> message.setDirectory(Messages.share(path.toBytes())));
        return message.build();
    }

    static ClusterCredential of(Wire.Credential message) {
        return new ClusterCredential(
                message.getName(),
                message.getRole(),
                new Digest(Messages.copy(message.getSecret())),
                message.hasDirectory()
                        ? Optional.of(RelativePath.of(Messages.copy(message.getDirectory())))
                        : Optional.empty());
    }

    public static ClusterCredential decode(Bytes stored) {
        return RecordCodec.stored("credential", Wire.Credential.parser(), stored, ClusterCredential::of);
    }
}
