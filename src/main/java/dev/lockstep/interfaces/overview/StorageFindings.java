package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Detects storage problems for the cluster's health summary: low disk space, and file versions that are stored
/// on too few servers.
final class StorageFindings {

    private StorageFindings() {}

    /// Returns the storage problems of the cluster, with the most important problem first.
    static List<Finding> of(ClusterFacts facts) {
        List<Finding> found = new ArrayList<>();
        facts.those(member -> member.isAnswering() && member.report().getNoHolders() > 0).stream()
                .max(Comparator.comparingLong(member -> member.report().getNoHolders()))
                .ifPresent(member -> found.add(noHolder(member)));
        facts.those(MemberFacts::isFull).forEach(member -> found.add(full(member)));
        facts.those(member -> member.isAnswering() && member.report().getNoRoom() > 0)
                .forEach(member -> found.add(insufficientSpace(member)));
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
                "No server has the data of " + Words.count(member.report().getNoHolders(), "file") + ".",
                "The data was stored only on servers that have left the cluster. All other files are replicated as"
                        + " usual.");
        draft.node = member.node();
        draft.advise("To list the affected files, run this on " + member.node() + ":", "lockstep status");
        return draft.advise("For each affected file, do one of the following: copy it from a server that has left the"
                + " cluster, restore an older version, or delete it.");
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
                        + " stored on too few servers.",
                "Each affected version is being copied to a majority of the servers. Until the copying has finished, a"
                        + " single disk failure can"
                        + " destroy the last copy.");
        if (isLasting) {
            draft.advise("If a large file is being transferred, wait. Otherwise, check that the servers have free disk"
                    + " space and can reach each other.");
        }
        draft.warning = "Do not remove a server until the copying has finished.";
        return draft;
    }

    private static Finding insufficientSpace(MemberFacts member) {
        long count = member.report().getNoRoom();
        Finding draft = new Finding(
                "full",
                Severity.LATER,
                Words.count(count, "file") + " on " + member.node() + (count == 1 ? " is" : " are")
                        + " waiting for disk space.",
                "A file is not replicated until a majority of the servers can store it. Reason: "
                        + member.report().getNoRoomReason() + ".");
        draft.node = member.node();
        return draft.advise("Free some disk space, or move the file out of the folder. Replication resumes"
                + " automatically within seconds.");
    }

    private static Finding full(MemberFacts member) {
        Wire.NodeReport report = member.report();
        Finding draft = new Finding(
                "full",
                Severity.LATER,
                "The disk of " + member.node() + " is full.",
                MemberCondition.entries(report.getToPlace())
                        + " cannot be written to that disk. The other nodes have these entries, and " + member.node()
                        + " still takes part in the cluster.");
        draft.node = member.node();
        return draft.advise(
                "Free some disk space on " + member.node() + ". Replication resumes automatically within seconds.");
    }

    private static Finding nearlyFull(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "full",
                Severity.LATER,
                "The disk of " + member.node() + " is nearly full.",
                Words.bytes(member.report().getFreeBytes())
                        + (facts.isWitness(member)
                                ? " are free. While a server is offline, the witness stores new large files, so these files must fit on its disk."
                                : " are free, and old versions have already been pruned. The disk will soon be too"
                                        + " full for new files."));
        draft.node = member.node();
        return draft.advise("Free some disk space on " + member.node() + ", or give it a larger disk.");
    }
}
