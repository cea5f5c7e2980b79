package dev.lockstep.interfaces.overview;

import dev.lockstep.base.text.Words;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.Severity;
import org.jspecify.annotations.Nullable;

/// A short description of the state of one member, for the node tables of `lockstep status` and the dashboard.
///
/// @param why a few words that explain the severity, such as `disk full`
/// @param note further details, or null if there are none
record MemberCondition(Severity tone, String why, @Nullable String note) {
    private static final int MANY = 1_000;

    static MemberCondition of(MemberFacts member, ClusterFacts cluster) {
        Wire.NodeReport report = member.report();
        long behind = member.behind(cluster.committed());
        if (!member.isAnswering()) {
            String since = Words.duration(cluster.nowMillis() - member.heardMillis());
            return new MemberCondition(
                    Severity.OFF,
                    "no answer for " + since,
                    behind == 0 ? null : Words.count(behind, "change") + " behind");
        }
        for (FindingDraft finding : MemberFindings.of(member, cluster)) {
            if (finding.condition != null) {
                return finding.condition;
            }
        }
        if (member.motion().isSlow()) {
            return new MemberCondition(Severity.BUSY, "slow", "the network link or the machine is busy");
        }
        if (!report.getHasQuorum()) {
            String what =
                    report.getPending() == 0 ? "waiting" : Words.count(report.getPending(), "change") + " to commit";
            return new MemberCondition(
                    Severity.BUSY, what, cluster.hasMajority() ? "no leader yet" : "no majority is reachable");
        }
        return working(member, cluster, behind);
    }

    private static MemberCondition working(MemberFacts member, ClusterFacts cluster, long behind) {
        Wire.NodeReport report = member.report();
        if (member.isCatchingUp()) {
            return new MemberCondition(Severity.BUSY, "catching up", new CatchUpText(member.progress()).line());
        }
        if (member.isFindingMore()) {
            return new MemberCondition(
                    Severity.BUSY,
                    "scanning its folder",
                    report.getPending() == 0
                            ? null
                            : "at least " + Words.count(report.getPending(), "change") + " to commit");
        }
        if (report.getPending() > MANY) {
            return new MemberCondition(Severity.BUSY, Words.count(report.getPending(), "change") + " to commit", null);
        }
        if (report.getToPlace() > MANY && member.pace().entries() > 0) {
            return new MemberCondition(
                    Severity.BUSY,
                    "writing " + Words.count(member.pace().entries(), "file") + " per second",
                    Words.digits(report.getToPlace()) + " left");
        }
        if (member.isBehind(cluster.committed())) {
            long upMillis = cluster.nowMillis() - report.getStartedMillis();
            String why = behind == 0
                    ? entries(report.getToPlace()) + " to write"
                    : Words.count(behind, "change") + " behind";
            return new MemberCondition(
                    Severity.BUSY,
                    why,
                    upMillis < ProgressFindings.JUST_MILLIS ? "started " + Words.duration(upMillis) + " ago" : null);
        }
        if (!member.votes() && !cluster.isReader(member)) {
            return new MemberCondition(Severity.BUSY, "joining", null);
        }
        if (member.hasChangingFiles()) {
            return new MemberCondition(Severity.BUSY, "at work", changing(report.getChanging()));
        }
        if (member.isInStep(cluster.committed())) {
            return new MemberCondition(
                    Severity.OK,
                    "in step",
                    cluster.isWitness(member)
                            ? "a witness: votes but stores no folder"
                            : cluster.isReader(member) ? "a reader: never votes" : null);
        }
        long left = Math.max(behind, member.left());
        return new MemberCondition(Severity.OK, "at work", left == 0 ? null : Words.count(left, "change") + " left");
    }

    static String changing(long files) {
        return Words.count(files, "file") + (files == 1 ? " changes faster than it" : " change faster than they")
                + " can be read";
    }

    static String entries(long count) {
        return Words.digits(count) + (count == 1 ? " entry" : " entries");
    }
}
