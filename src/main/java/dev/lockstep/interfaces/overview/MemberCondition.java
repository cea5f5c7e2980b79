package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import org.jspecify.annotations.Nullable;

/// The state of one member in a few words.
///
/// @param why  reason for the tone
/// @param note further details
record MemberCondition(Severity tone, String why, @Nullable String note) {
    private static final int MANY = 1_000;
    private static final long JUST_MILLIS = 600_000;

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
        if (cluster.isStalled(member)) {
            return new MemberCondition(
                    Severity.LATER,
                    "changes wait",
                    "no byte has moved for " + Words.duration(member.motion().stillMillis()));
        }
        if (member.motion().isSlow()) {
            return new MemberCondition(Severity.BUSY, "slow", "its line or its machine is busy");
        }
        if (!report.getHasQuorum()) {
            String what =
                    report.getPending() == 0 ? "waits" : Words.count(report.getPending(), "change") + " to agree on";
            return new MemberCondition(
                    Severity.BUSY, what, cluster.hasMajority() ? "no leader yet" : "no majority answers");
        }
        if (member.isFull()) {
            return new MemberCondition(Severity.LATER, "disk full", entries(report.getToPlace()) + " wait");
        }
        if (member.isNearlyFull()) {
            return new MemberCondition(
                    Severity.LATER, "disk nearly full", Words.bytes(report.getFreeBytes()) + " free");
        }
        if (member.hasLoosePlace()) {
            return new MemberCondition(Severity.LATER, Words.count(report.getLoosePlaces(), "loose place"), null);
        }
        if (member.isHalted()) {
            return new MemberCondition(
                    Severity.LATER,
                    "deletions halted",
                    report.getIsFolderOlder()
                            ? "folder restored to an older state"
                            : report.getMissing() == 0
                                    ? report.getDeletionsHalted()
                                    : entries(report.getMissing()) + " missing");
        }
        if (member.isRefused()) {
            return new MemberCondition(
                    Severity.LATER, entries(report.getRefused()) + " cannot be placed", report.getRefusal());
        }
        if (member.hearsLate()) {
            return new MemberCondition(Severity.LATER, "finds some changes late", report.getWatchProblem());
        }
        if (report.getFailingHooksCount() > 0) {
            String names = String.join(", ", report.getFailingHooksList());
            return new MemberCondition(
                    Severity.LATER, "a hook fails", names + "; lockstep hooks on that server says why");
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
                    "reading its folder",
                    report.getPending() == 0
                            ? null
                            : "at least " + Words.count(report.getPending(), "change") + " to propose");
        }
        if (report.getPending() > MANY) {
            return new MemberCondition(Severity.BUSY, Words.count(report.getPending(), "change") + " to propose", null);
        }
        if (report.getToPlace() > MANY && member.pace().entries() > 0) {
            return new MemberCondition(
                    Severity.BUSY,
                    "placing " + Words.count(member.pace().entries(), "file") + " a second",
                    Words.digits(report.getToPlace()) + " left");
        }
        if (member.isBehind(cluster.committed())) {
            long upMillis = cluster.nowMillis() - report.getStartedMillis();
            String why = behind == 0
                    ? entries(report.getToPlace()) + " to place"
                    : Words.count(behind, "change") + " behind";
            return new MemberCondition(
                    Severity.BUSY, why, upMillis < JUST_MILLIS ? "started " + Words.duration(upMillis) + " ago" : null);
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
                            ? "a witness: votes, and has no folder"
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
