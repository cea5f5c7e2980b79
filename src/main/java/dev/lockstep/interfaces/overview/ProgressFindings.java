package dev.lockstep.interfaces.overview;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.Comparator;
import java.util.List;

/// Describes the work in progress, which needs no action.
final class ProgressFindings {
    static final long JUST_MILLIS = 600_000;
    private static final int BURST_MIN = 10_000;

    private ProgressFindings() {}

    static void add(ClusterFacts facts, List<FindingDraft> found) {
        if (!facts.hasQuorum()) {
            found.add(new FindingDraft(
                    FindingCode.ELECTION,
                    "The nodes are electing a leader. No action is needed.",
                    "Replication pauses briefly and resumes automatically."));
        } else if (!facts.those(MemberFacts::isCatchingUp).isEmpty()) {
            found.add(copying(facts.those(MemberFacts::isCatchingUp)));
        } else if (!facts.those(MemberFacts::isFindingMore).isEmpty()) {
            found.add(findingMore(facts));
        } else if (facts.left() >= BURST_MIN) {
            found.add(burst(facts));
        } else {
            List<MemberFacts> behind = facts.those(member -> member.isBehind(facts.committed()));
            if (!behind.isEmpty()) {
                found.add(behind(behind, facts));
            }
        }
    }

    private static FindingDraft copying(List<MemberFacts> members) {
        MemberFacts last = members.stream()
                .min(Comparator.comparingLong(member -> member.progress().files()))
                .orElseThrow();
        FindingDraft draft = catchingUp(members, last, " has " + new CatchUpText(last.progress()).line() + ".");
        draft.done = last.progress().files();
        draft.total = last.progress().filesTotal();
        return draft;
    }

    private static FindingDraft findingMore(ClusterFacts facts) {
        List<MemberFacts> reading = facts.those(MemberFacts::isFindingMore);
        return new FindingDraft(
                FindingCode.BURST,
                (facts.left() == 0
                                ? "More changes may be"
                                : "At least " + Words.count(facts.left(), "change is", "changes are"))
                        + " pending. No action is needed.",
                MemberFacts.names(reading) + (reading.size() == 1 ? " has" : " have")
                        + " not finished scanning. The number of files to replicate is known only after the scan.");
    }

    private static FindingDraft burst(ClusterFacts facts) {
        long left = facts.left();
        long total = Math.max(left, facts.burstChanges());
        MemberFacts slowest = facts.members().stream()
                .max(Comparator.comparingLong(MemberFacts::left))
                .orElseThrow();
        MemberFacts source = facts.members().stream()
                .max(Comparator.comparingLong(member -> member.report().getPending()))
                .orElseThrow();
        String from = source.report().getPending() == 0 ? "" : "Most of the changes come from " + source.node() + ". ";
        long pace = slowest.pace().entries();
        FindingDraft draft = new FindingDraft(
                FindingCode.BURST,
                Words.count(total, "change") + " are being replicated. No action is needed.",
                from + Words.digits(total - left) + " have reached every node"
                        + (pace == 0
                                ? "."
                                : ". The rest will take about " + Words.duration(1000 * left / pace) + " at "
                                        + Words.digits(pace)
                                        + " per second."));
        draft.done = total - left;
        draft.total = total;
        return draft;
    }

    private static FindingDraft behind(List<MemberFacts> behind, ClusterFacts facts) {
        MemberFacts last = behind.stream()
                .max(Comparator.comparingLong(member -> member.behind(facts.committed())))
                .orElseThrow();
        long lacking = last.behind(facts.committed());
        long upMillis = facts.nowMillis() - last.report().getStartedMillis();
        String lacks = lacking == 0
                ? "has " + MemberCondition.entries(last.report().getToPlace()) + " left to write"
                : "is missing " + Words.digits(lacking) + " of " + Words.count(facts.committed(), "change");
        String time = last.pace().commits() == 0 || lacking == 0
                ? "."
                : ". Catching up will take about "
                        + Words.duration(1000 * lacking / last.pace().commits()) + ".";
        String started = upMillis < JUST_MILLIS ? " was started " + Words.duration(upMillis) + " ago and " : " ";
        return catchingUp(behind, last, started + lacks + time);
    }

    private static FindingDraft catchingUp(List<MemberFacts> members, MemberFacts last, String progress) {
        boolean isOne = members.size() == 1;
        String title = MemberFacts.names(members) + (isOne ? " is" : " are") + " catching up. No action is needed.";
        FindingDraft draft = new FindingDraft(FindingCode.CATCHING_UP, title, (isOne ? "It" : last.node()) + progress);
        draft.node = isOne ? last.node() : null;
        return draft;
    }
}
