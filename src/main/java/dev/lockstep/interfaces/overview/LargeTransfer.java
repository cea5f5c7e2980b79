package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A large or slow file transfer from one node to one or more other nodes.
///
/// @param path the path of the file, or null if no receiving node knows the path
/// @param bytes the size of the file
/// @param from the name of the sending node
/// @param to the progress of each receiving node
public record LargeTransfer(@Nullable String path, long bytes, String from, List<Share> to) {
    static final int LISTED_MAX = 5;

    public LargeTransfer {
        to = List.copyOf(to);
    }

    /// The progress of one receiving node.
    ///
    /// @param bytes the number of bytes received so far
    /// @param bytesPerSecond the transfer rate, or null if the node reports no rate
    /// @param secondsLeft the estimated remaining time, or null if the node reports no rate
    public record Share(
            String node,
            long bytes,
            @Nullable Long bytesPerSecond,
            @Nullable Long secondsLeft) {
        static Share of(String node, Wire.NodeReport.Incoming incoming) {
            long bytes = incoming.getReceivedBytes();
            long rate = incoming.getBytesPerSecond();
            return rate == 0
                    ? new Share(node, bytes, null, null)
                    : new Share(node, bytes, rate, Math.ceilDiv(incoming.getSizeBytes() - bytes, rate));
        }
    }

    static List<LargeTransfer> of(ClusterFacts facts) {
        Map<Digest, List<Map.Entry<String, Wire.NodeReport.Incoming>>> byContent = new LinkedHashMap<>();
        for (MemberFacts member : facts.those(MemberFacts::isAnswering)) {
            for (Wire.NodeReport.Incoming one : member.report().getIncomingList()) {
                byContent
                        .computeIfAbsent(new Digest(Messages.copy(one.getDigest())), _ -> new ArrayList<>())
                        .add(Map.entry(member.node(), one));
            }
        }
        return byContent.values().stream()
                .map(LargeTransfer::of)
                .limit(LISTED_MAX)
                .toList();
    }

    private static LargeTransfer of(List<Map.Entry<String, Wire.NodeReport.Incoming>> shares) {
        Wire.NodeReport.Incoming first = shares.getFirst().getValue();
        String path = shares.stream()
                .map(share -> share.getValue().getPath())
                .filter(named -> !named.isEmpty())
                .findFirst()
                .orElse(null);
        return new LargeTransfer(
                path,
                first.getSizeBytes(),
                first.getSource(),
                shares.stream()
                        .map(share -> Share.of(share.getKey(), share.getValue()))
                        .toList());
    }
}
