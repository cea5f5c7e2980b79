package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.model.NodeId;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.thirdparty.io.grpc.Metadata;

/// The software version of a node. Each of Lockstep's own calls carries it in a header, as
/// `PROTOCOL OLDEST NODE VERSION`.
///
/// @param protocol the version of the message and log entry formats, which is higher in newer releases
/// @param oldest the protocol of the oldest compatible release
/// @param version the version text that is shown to users
public record PeerBuild(int protocol, int oldest, String node, String version) {
    private static final int PROTOCOL = 2;
    /// The protocol of release 1.2.0.
    private static final int OLDEST = 1;
    /// Stands for the releases before 1.2.0. They announce protocol 1, too, so only their version tells them apart.
    private static final int UNSUPPORTED = 0;

    private static final Pattern UNSUPPORTED_VERSION = Pattern.compile("(0|1\\.[01])\\..*");
    private static final Pattern FORM =
            Pattern.compile("(?<protocol>\\d{1,9}) (?<oldest>\\d{1,9}) (?<node>\\S+) (?<version>.+)");
    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("lockstep-build", Metadata.ASCII_STRING_MARSHALLER);

    public static PeerBuild own(NodeId node) {
        return new PeerBuild(PROTOCOL, OLDEST, node.value(), Build.VERSION);
    }

    void write(Metadata headers) {
        headers.put(HEADER, protocol + " " + oldest + " " + node + " " + version);
    }

    /// Reads the header of a call. A caller without a valid header counts as unsupported.
    ///
    /// @param host the caller's address, which stands for its name if there is no valid header
    static PeerBuild of(Metadata headers, String host) {
        Matcher header = FORM.matcher(Objects.requireNonNullElse(headers.get(HEADER), ""));
        if (!header.matches()) {
            return new PeerBuild(UNSUPPORTED, UNSUPPORTED, host, "before 1.0");
        }
        String version = header.group("version");
        return new PeerBuild(
                UNSUPPORTED_VERSION.matcher(version).matches()
                        ? UNSUPPORTED
                        : Integer.parseInt(header.group("protocol")),
                Integer.parseInt(header.group("oldest")),
                header.group("node"),
                version);
    }

    /// @return a sentence that says what to upgrade, or empty if the versions are compatible
    Optional<String> misfit(PeerBuild other) {
        if (other.protocol < oldest) {
            return Optional.of(other.tooOldMessage(this));
        }
        return protocol < other.oldest ? Optional.of(tooOldMessage(other)) : Optional.empty();
    }

    private String tooOldMessage(PeerBuild newer) {
        String remedy = protocol == UNSUPPORTED
                ? "upgrade all servers to 1.2 first, or stop all servers before you upgrade them"
                : "upgrade " + node;
        return "%s runs Lockstep %s, which cannot work with %s on %s: %s"
                .formatted(node, version, newer.version, newer.node, remedy);
    }
}
