package dev.lockstep.interfaces.overview;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.util.List;
import java.util.Set;

/// One member, as another one sees it.
///
/// @param votes       whether it is a voter
/// @param isAnswering whether it answered the last call, or is merely slow
/// @param heardMillis time of its last report, since 1970
/// @param report      the last one; the default instance if there is none
/// @param pace        between its last two reports
/// @param busyMillis  how long all its reports have said that it is busy
/// @param motion      whether it is slow, or stuck
record MemberFacts(
        String node,
        Address address,
        boolean votes,
        boolean isAnswering,
        long heardMillis,
        Wire.NodeReport report,
        Speed pace,
        long busyMillis,
        Motion motion) {
    /// A busy node always lags by a few commits. Only a larger or lasting lag counts.
    private static final int LAG_MIN = 100;

    private static final int LAG_MANY = 2_000;
    private static final long LASTS_MILLIS = 3_000;
    private static final long STALLED_MILLIS = 60_000;

    private static final Set<String> LOOPBACK = Set.of("127.0.0.1", "::1", "localhost");

    /// The texts of a report that never contain the name of a file.
    private static final Set<String> HARMLESS =
            Set.of("version", "commit", "role", "leader", "folder", "failing_hooks");

    /// @param commits placed per second
    /// @param entries placed per second
    record Speed(long commits, long entries) {
        static final Speed NONE = new Speed(0, 0);
    }

    /// @param isSlow      whether its last report was too late, although other bytes of it arrive
    /// @param stillMillis for how long its reports have shown work and no progress
    record Motion(boolean isSlow, long stillMillis) {}

    /// Whether it has had work and made no progress for a minute, for no reason that it knows.
    boolean isStill() {
        boolean isExplained = isFull() || isRefused() || isHalted() || report.getNoRoom() > 0;
        return isAnswering && hasReported() && !isExplained && motion.stillMillis() > STALLED_MILLIS;
    }

    /// With all other texts of the report replaced, because the verdict quotes them.
    MemberFacts withoutReasons() {
        Wire.NodeReport.Builder shown = report.toBuilder();
        for (FieldDescriptor field : report.getAllFields().keySet()) {
            if (field.getJavaType() == FieldDescriptor.JavaType.STRING && !HARMLESS.contains(field.getName())) {
                shown.setField(field, field.isRepeated() ? List.of() : ClusterView.HIDDEN);
            }
        }
        return new MemberFacts(node, address, votes, isAnswering, heardMillis, shown.build(), pace, busyMillis, motion);
    }

    boolean hasReported() {
        return !report.getVersion().isEmpty();
    }

    /// Whether all members run on one machine, so that commands need no `ssh`.
    boolean isOnLoopback() {
        return LOOPBACK.contains(address.host());
    }

    boolean isFull() {
        return isAnswering && report.getIsDiskFull();
    }

    /// Whether the disk is nearly full, although old versions have been removed.
    boolean isNearlyFull() {
        return isAnswering && !isFull() && NodeStatus.isNearlyFull(report.getDiskBytes(), report.getFreeBytes());
    }

    boolean hasLoosePlace() {
        return isAnswering && report.getLoosePlaces() > 0;
    }

    boolean isHalted() {
        return isAnswering && !report.getDeletionsHalted().isEmpty();
    }

    /// Whether entries cannot be placed although the disk has room.
    boolean isRefused() {
        return isAnswering && !report.getIsDiskFull() && report.getRefused() > 0;
    }

    boolean hearsLate() {
        return isAnswering && !report.getWatchProblem().isEmpty();
    }

    /// Number of commits that the folder lacks.
    ///
    /// @param committed the highest known commit index
    long behind(long committed) {
        return hasReported() ? Math.max(0, committed - Math.max(0, report.getPlacedIndex())) : 0;
    }

    boolean isBehind(long committed) {
        boolean isExplained = isFull() || isRefused() || isHalted() || hasChangingFiles();
        long lag = Math.max(behind(committed), report.getToPlace());
        return isAnswering && !isExplained && lag > (busyMillis > LASTS_MILLIS ? LAG_MIN : LAG_MANY);
    }

    /// Whether the folder still lacks files from before the node's start, for no reason that needs attention.
    boolean isCatchingUp() {
        return isAnswering
                && report.getHasQuorum()
                && !isFull()
                && !isRefused()
                && !isHalted()
                && progress().isIncomplete();
    }

    /// All zero if the node is not catching up, or runs an older build.
    CatchUpStatus progress() {
        Wire.NodeReport.CatchingUp one = report.getCatchingUp();
        return new CatchUpStatus(
                one.getFiles(),
                one.getFilesTotal(),
                one.getBytes(),
                one.getBytesTotal(),
                one.getSecondsLeft() < 0 ? null : Long.valueOf(one.getSecondsLeft()));
    }

    boolean hasChangingFiles() {
        return isAnswering && report.getHasQuorum() && report.getChanging() > 0;
    }

    /// Whether the folder has every commit and no other changes.
    boolean isInStep(long committed) {
        return isAnswering && !report.getIsUnsettled() && left() == 0 && behind(committed) == 0;
    }

    /// Whether the node has been reading directories with changes for a while: nobody knows how many will come.
    boolean isFindingMore() {
        return isAnswering && report.getIsFindingMore() && (report.getPending() > LAG_MIN || busyMillis > LASTS_MILLIS);
    }

    /// Number of changes that the node still has to process.
    long left() {
        return isAnswering ? (long) report.getPending() + report.getToPlace() : 0;
    }
}
