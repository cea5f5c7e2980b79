package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Wire;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// For how long each member has had work and has made no progress, by its reports. Used by one thread at a time.
final class StallDetector {
    private final Map<NodeId, Since> byMember = new HashMap<>();

    /// @param progress the figures that change when the member gets on
    private record Since(List<Long> progress, long millis) {}

    /// @param committed the highest commit index that any member reports
    long stillMillis(NodeId member, Wire.NodeReport report, long committed, long nowMillis) {
        if (report.getAppliedIndex() >= committed && report.getPending() == 0 && report.getToPlace() == 0) {
            byMember.remove(member);
            return 0;
        }
        // Small changes may pass while a file waits. They count only for a member that lacks commits.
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
