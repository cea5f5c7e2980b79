package dev.lockstep.interfaces.overview;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.text.Words;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import java.util.List;
import java.util.Set;

/// The state of one member, as this node sees it.
///
/// @param isAnswering whether the member answered the latest call, or is reachable but slow
/// @param heardMillis the time of the member's latest report, in milliseconds since 1970
/// @param report the member's latest report, or the default instance if no report has arrived
/// @param pace the member's throughput between its last two reports
/// @param busyMillis how long the member has been continuously busy, according to its reports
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
    /// A busy node is reported as behind only if it lags by more than this number of commits, because some lag is
    /// normal.
    private static final int LAG_MIN = 100;

    private static final int LAG_MANY = 2_000;
    private static final long LASTS_MILLIS = 3_000;
    private static final long STALLED_MILLIS = 60_000;

    private static final Set<String> LOOPBACK = Set.of("127.0.0.1", "::1", "localhost");

    /// The text fields of a report that every user may see, because they never contain a file name.
    private static final Set<String> HARMLESS = Set.of(
            "version",
            "commit",
            "halt_code",
            "watch_code",
            "role",
            "leader",
            "folder",
            "folder_disk",
            "state_disk",
            "failing_hooks",
            "other_clusters",
            "pod");

    /// The rate at which a member writes to its folder.
    ///
    /// @param commits the number of commits written per second
    /// @param entries the number of entries written per second
    record Speed(long commits, long entries) {
        static final Speed NONE = new Speed(0, 0);
    }

    /// Describes whether a member is slow or stalled.
    ///
    /// @param isSlow whether the latest status request timed out, although the member is still sending other data
    /// @param stillMillis how long the member has reported pending work without making progress
    record Motion(boolean isSlow, long stillMillis) {}

    /// Returns whether the member has made no progress on its pending work for a minute. The result is false if
    /// the member reports a cause, such as a full disk.
    boolean isStill() {
        boolean isExplained = isFull() || isRefused() || isHalted() || report.getNoRoom() > 0;
        return isAnswering && hasReported() && !isExplained && motion.stillMillis() > STALLED_MILLIS;
    }

    /// Returns a copy that masks every text that could contain a file name. Call this before building a
    /// [Verdict], because the verdict quotes these texts.
    MemberFacts withoutReasons() {
        Wire.NodeReport.Builder shown = report.toBuilder();
        report.getConditionsMap().keySet().forEach(code -> shown.putConditions(code, ClusterView.HIDDEN));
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

    /// Returns whether the member has a loopback address. All members then run on one machine, so the suggested
    /// commands do not need `ssh`.
    boolean isOnLoopback() {
        return LOOPBACK.contains(address.host());
    }

    boolean isFull() {
        return isAnswering && report.getIsDiskFull();
    }

    ErrorCode haltCode() {
        return ErrorCode.parse(report.getHaltCode());
    }

    ErrorCode watchCode() {
        return ErrorCode.parse(report.getWatchCode());
    }

    boolean isHalted() {
        return isAnswering && !report.getDeletionsHalted().isEmpty();
    }

    /// Returns whether entries cannot be written to the folder for a reason other than a full disk.
    boolean isRefused() {
        return isAnswering && !report.getIsDiskFull() && report.getRefused() > 0;
    }

    static String names(List<MemberFacts> members) {
        return Words.list(members.stream().map(MemberFacts::node).toList());
    }

    /// Returns the number of commits that have not been written to the member's folder.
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

    /// Returns whether the member is still fetching the files that were committed before the member started. The
    /// result is false if the member reports a problem that prevents it from catching up, such as a full disk.
    boolean isCatchingUp() {
        return isAnswering
                && report.getHasQuorum()
                && !isFull()
                && !isRefused()
                && !isHalted()
                && progress().isIncomplete();
    }

    /// Returns the catch-up progress. All numbers are zero if the member is not catching up.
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

    /// Returns whether the member's folder has all commits and no local changes.
    boolean isInStep(long committed) {
        return isAnswering && !report.getIsUnsettled() && left() == 0 && behind(committed) == 0;
    }

    /// Returns whether the member is in a lengthy scan of changed directories. During such a scan, the total
    /// number of its changes is not known.
    boolean isFindingMore() {
        return isAnswering && report.getIsFindingMore() && (report.getPending() > LAG_MIN || busyMillis > LASTS_MILLIS);
    }

    /// Returns the number of changes that the member still has to commit or write to its folder.
    long left() {
        return isAnswering ? (long) report.getPending() + report.getToPlace() : 0;
    }
}
