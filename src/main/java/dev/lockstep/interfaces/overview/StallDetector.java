package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Wire;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Measures how long each member has reported pending work without making progress. Not thread-safe.
final class StallDetector {
    private final Map<NodeId, Since> byMember = new HashMap<>();

    /// The time since which a member has made no progress.
    ///
    /// @param progress the counters that change when the member makes progress
    private record Since(List<Long> progress, long millis) {}

    /// Returns how long the member has made no progress, or 0 if it has no pending work.
    ///
    /// @param committed the highest commit index that any member reports
    long stillMillis(NodeId member, Wire.NodeReport report, long committed, long nowMillis) {
        if (report.getAppliedIndex() >= committed && report.getPending() == 0 && report.getToPlace() == 0) {
            byMember.remove(member);
            return 0;
        }
        // A rising applied log index normally shows progress. However, small changes can still be committed
        // while a file transfer is stuck. The index therefore does not count as progress if the member has
        // applied all commits and its file transfers are timing out.
        List<Long> progress = List.of(
                report.getStartedMillis(),
                report.getFetchedBytes(),
                report.getIsCallingInVain() && report.getAppliedIndex() >= committed ? 0 : report.getAppliedIndex());
        Since since = byMember.merge(
                member,
                new Since(progress, nowMillis),
                (old, now) -> old.progress().equals(progress) ? old : now);
        return nowMillis - since.millis();
    }

    void keepOnly(Collection<NodeId> members) {
        byMember.keySet().retainAll(members);
    }
}
