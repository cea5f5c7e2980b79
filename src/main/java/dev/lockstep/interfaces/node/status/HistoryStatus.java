package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.history.retention.HistoryLimit;
import dev.lockstep.history.retention.HistoryReach;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// How far back the history of a node reaches, as the API returns it. [HistoryReach] explains the timestamps.
///
/// @param prunedEarlyBy the name of the [HistoryLimit] that forced this node to prune the newest old version of
///     some file before `history-age`; null if this has not happened
/// @param erasing the members that have not finished an erasure
public record HistoryStatus(
        long completeSince, long deletedSince, @Nullable String prunedEarlyBy, List<String> erasing) {
    public HistoryStatus {
        erasing = List.copyOf(erasing);
    }

    public static HistoryStatus of(HistoryReach reach, List<NodeId> erasing) {
        return new HistoryStatus(
                reach.completeSince(),
                reach.deletedSince(),
                reach.prunedEarlyBy().map(HistoryLimit::text).orElse(null),
                erasing.stream().map(NodeId::value).toList());
    }
}
