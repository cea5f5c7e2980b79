package dev.lockstep.interfaces.overview;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.node.status.Finding.Advice;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.Severity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The most urgent finding, or a summary of the healthy cluster if all findings are notices.
///
/// @param kind a coarser type than `code`, with the values of version 1.1
/// @param node the affected node, or null if no node or several nodes are affected
/// @param since when the situation began, in milliseconds since 1970, or null if the time is irrelevant
/// @param when a sentence that says how urgent the steps are, or null if no action is needed
/// @param warning a warning against a harmful action, or null
/// @param done how many of the `total` changes have been processed, or null if no progress bar is to be shown
/// @param also the less urgent findings, with one sentence for each
public record Verdict(
        String code,
        String kind,
        String tone,
        @Nullable String node,
        @Nullable Long since,
        String title,
        @Nullable String when,
        String text,
        List<Advice> steps,
        @Nullable String warning,
        @Nullable Long done,
        @Nullable Long total,
        List<String> also) {
    public Verdict {
        steps = List.copyOf(steps);
        also = List.copyOf(also);
    }

    static Verdict of(ClusterFacts all) {
        List<FindingDraft> found = ClusterFindings.of(all);
        boolean isCalm = found.stream().allMatch(one -> one.severity == Severity.NOTICE);
        FindingDraft first = isCalm ? calm(all.present()) : found.removeFirst();
        List<String> also = new ArrayList<>(found.stream().map(one -> one.title).toList());
        if (!all.readers().isEmpty()) {
            also.add(readers(all));
        }
        return first.verdict(also);
    }

    private static String readers(ClusterFacts facts) {
        int answering = facts.those(member -> facts.isReader(member) && member.isAnswering())
                .size();
        int all = facts.readers().size();
        return answering == all
                ? Words.count(all, "reader") + (all == 1 ? " receives" : " receive") + " the folder."
                : answering + " of " + Words.count(all, "reader") + (answering == 1 ? " is" : " are")
                        + " online. Offline readers catch up when they reconnect.";
    }

    private static FindingDraft calm(ClusterFacts facts) {
        int voters = facts.voters();
        String size = MemberCondition.entries(facts.entries()) + ", " + Words.bytes(facts.fileBytes()) + ". ";
        if (facts.witness().isPresent() && voters > 2) {
            String state = facts.isSameEverywhere() ? " are in step." : sameness(facts);
            return healthy(facts, (voters - 1) + " servers and a witness" + state, size, " of them");
        }
        String all = voters == 1 ? facts.node() : voters == 2 ? "Both nodes" : "All " + voters + " nodes";
        if (facts.entries() == 0 && facts.isSameEverywhere()) {
            FindingDraft draft = new FindingDraft(
                    FindingCode.FOLDER_EMPTY,
                    all + (voters == 1 ? " is" : " are") + " ready, and the folder is empty.",
                    voters == 1
                            ? "Save files in " + facts.folder() + ", and add more nodes."
                            : "A file that you save in " + facts.folder()
                                    + " on any node appears on the other nodes a moment later. Try it:");
            draft.steps.add(
                    voters == 1
                            ? MemberCommands.addServer(facts)
                            : new Advice("Save a file:", "echo Hello > " + facts.folder() + "/hello.txt", "files"));
            return draft;
        }
        if (voters <= 2) {
            FindingDraft draft = new FindingDraft(
                    FindingCode.NO_FAILOVER,
                    voters == 1
                            ? facts.node() + " is the only node."
                            : facts.witness().isPresent()
                                    ? "The cluster consists of one server and a witness."
                                    : all + sameness(facts),
                    size
                            + (voters == 1
                                    ? "A cluster of three nodes tolerates the failure of one node."
                                    : "Replication pauses while either node is offline. Add a third server or a"
                                            + " witness to tolerate one failure."));
            draft.steps.add(MemberCommands.addServer(facts));
            return draft;
        }
        return healthy(facts, all + sameness(facts), size, facts.spare() == 1 ? " node" : " nodes");
    }

    private static FindingDraft healthy(ClusterFacts facts, String title, String size, String nodes) {
        String spare = facts.areAllHeld()
                ? "Any " + Words.number(facts.spare()) + nodes + " can fail without interrupting replication."
                : "The cluster is checking that every file version is stored on a majority of the servers.";
        return new FindingDraft(FindingCode.HEALTHY, title, size + spare);
    }

    private static String sameness(ClusterFacts facts) {
        if (facts.isSameEverywhere()) {
            return " hold the same folder.";
        }
        List<MemberFacts> late = facts.late();
        return late.isEmpty()
                ? " are online. The latest changes are being replicated."
                : " are online, but " + MemberFacts.names(late) + (late.size() == 1 ? " is" : " are")
                        + " slow to respond.";
    }
}
