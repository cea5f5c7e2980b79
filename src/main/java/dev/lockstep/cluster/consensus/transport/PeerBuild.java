package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.NodeId;
import java.util.Optional;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/// The software version of a node. Each call carries it in a header, as `PROTOCOL OLDEST NODE VERSION`. The first
/// release of Lockstep sends no such header, and uses protocol 1.
///
/// @param protocol the version of the message and log entry formats, which is higher in newer releases
/// @param oldest the protocol of the oldest compatible release
/// @param version the version text that is shown to users
public record PeerBuild(int protocol, int oldest, String node, String version) {
    private static final int PROTOCOL = 1;
    private static final int OLDEST = 1;
    private static final int WORDS = 4;
    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("lockstep-build", Metadata.ASCII_STRING_MARSHALLER);

    public static PeerBuild own(NodeId node) {
        return new PeerBuild(PROTOCOL, OLDEST, node.value(), Build.VERSION);
    }

    void write(Metadata headers) {
        headers.put(HEADER, protocol + " " + oldest + " " + node + " " + version);
    }

    /// @return null if the header is missing or malformed
    static @Nullable PeerBuild of(Metadata headers) {
        String[] words = String.valueOf(headers.get(HEADER)).split(" ", WORDS);
        try {
            return words.length < WORDS
                    ? null
                    : new PeerBuild(Integer.parseInt(words[0]), Integer.parseInt(words[1]), words[2], words[3]);
        } catch (NumberFormatException malformed) {
            return null;
        }
    }

    /// @return a sentence that says which node to upgrade, or empty if the versions are compatible. Both nodes
    ///     produce the same sentence
    Optional<String> misfit(PeerBuild other) {
        if (other.protocol < oldest) {
            return Optional.of(other.tooOldMessage(this));
        }
        return protocol < other.oldest ? Optional.of(tooOldMessage(other)) : Optional.empty();
    }

    private String tooOldMessage(PeerBuild newer) {
        return "%s runs Lockstep %s, which cannot work with %s on %s: upgrade %s"
                .formatted(node, version, newer.version, newer.node, node);
    }
}
