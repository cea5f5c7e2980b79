package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.overview.Verdict.Advice;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// The findings about room on the disks, and about contents with too few holders.
final class StorageFindings {

    private StorageFindings() {}

    /// The most important one first.
    static List<Finding> of(ClusterFacts facts) {
        List<Finding> found = new ArrayList<>();
        facts.those(member -> member.isAnswering() && member.report().getNoHolders() > 0).stream()
                .max(Comparator.comparingLong(member -> member.report().getNoHolders()))
                .ifPresent(member -> found.add(noHolder(member)));
        facts.those(MemberFacts::isFull).forEach(member -> found.add(full(member)));
        facts.those(member -> member.isAnswering() && member.report().getNoRoom() > 0)
                .forEach(member -> found.add(noRoom(member)));
        facts.those(MemberFacts::isNearlyFull).forEach(member -> found.add(nearlyFull(member, facts)));
        if (facts.tooFewHolders() > 0) {
            found.add(fewHolders(facts));
        }
        return found;
    }

    private static Finding noHolder(MemberFacts member) {
        Finding draft = new Finding(
                "lost",
                Severity.LATER,
                "No server has the bytes of " + Words.count(member.report().getNoHolders(), "file") + ".",
                "Only servers that are no members any more had them. All other files are replicated as usual.");
        draft.node = member.node();
        draft.steps.add(new Advice("This names them, on " + member.node() + ":", "lockstep status", null));
        draft.steps.add(
                Advice.of("Copy each from the folder of a former server, restore an older version, or delete it."));
        return draft;
    }

    private static Finding fewHolders(ClusterFacts facts) {
        boolean isLasting = !facts.those(member -> member.isAnswering()
                        && member.report().getFewHolders() > 0
                        && member.report().getAreFewHoldersLasting())
                .isEmpty();
        long count = facts.tooFewHolders();
        Finding draft = new Finding(
                "holders",
                isLasting ? Severity.LATER : Severity.BUSY,
                Words.count(count, "version") + (count == 1 ? " of a file is" : " of files are")
                        + " on too few servers.",
                "The servers copy until a majority holds each. Until then, the loss of one disk may take the last copy.");
        if (isLasting) {
            draft.steps.add(Advice.of(
                    "Unless a large file is on its way, see whether the servers have room and reach each other."));
        }
        draft.warning = "Do not take a server away meanwhile.";
        return draft;
    }

    private static Finding noRoom(MemberFacts member) {
        long count = member.report().getNoRoom();
        Finding draft = new Finding(
                "full",
                Severity.LATER,
                Words.count(count, "file") + " on " + member.node() + (count == 1 ? " waits" : " wait") + " for room.",
                "Until a majority of the servers can store it, a file is on its own server only. The reason: "
                        + member.report().getNoRoomReason() + ".");
        draft.node = member.node();
        draft.steps.add(
                Advice.of("Free some room, or take the file out of the folder. It goes on by itself within seconds."));
        return draft;
    }

    private static Finding full(MemberFacts member) {
        Wire.NodeReport report = member.report();
        Finding draft = new Finding(
                "full",
                Severity.LATER,
                "The disk of " + member.node() + " is full.",
                MemberCondition.entries(report.getToPlace())
                        + " cannot be placed there. The other nodes have them, and " + member.node()
                        + " still takes part in every decision.");
        draft.node = member.node();
        draft.steps.add(Advice.of("Free some room on " + member.node() + ". It goes on by itself within seconds."));
        return draft;
    }

    private static Finding nearlyFull(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "full",
                Severity.LATER,
                "The disk of " + member.node() + " is nearly full.",
                Words.bytes(member.report().getFreeBytes())
                        + (facts.isWitness(member)
                                ? " are free. While a server is away, large files that do not fit there wait."
                                : " are free, and old versions have given way already. Soon new files cannot be placed there."));
        draft.node = member.node();
        draft.steps.add(Advice.of("Free some room on " + member.node() + ", or give it a larger disk."));
        return draft;
    }
}
