package dev.lockstep.interfaces.overview;

import java.util.ArrayList;
import java.util.List;

/// Detects mistakes in the way a cluster was set up. With these mistakes, replication looks healthy although some
/// files never reach the other servers.
final class SetupFindings {
    private SetupFindings() {}

    static List<Finding> of(ClusterFacts facts) {
        List<Finding> found = new ArrayList<>();
        List<String> strangers = facts.those(MemberFacts::isAnswering).stream()
                .flatMap(member -> member.report().getOtherClustersList().stream())
                .distinct()
                .sorted()
                .toList();
        if (!strangers.isEmpty()) {
            found.add(otherCluster(strangers));
        }
        facts.those(member ->
                        member.isAnswering() && !member.report().getStaleMount().isEmpty())
                .forEach(member -> found.add(staleMount(member)));
        return found;
    }

    private static Finding otherCluster(List<String> addresses) {
        Finding draft = new Finding(
                "split",
                Severity.NOW,
                Words.list(addresses) + (addresses.size() == 1 ? " belongs" : " belong") + " to another cluster.",
                "These machines have the same secret and are in the list of lockstep up --with, but they have formed a"
                        + " separate cluster (a split brain). No files are exchanged between the two clusters.");
        return draft.advise("Let the machines of one cluster join the other; see docs/up.md.");
    }

    private static Finding staleMount(MemberFacts member) {
        Finding draft = new Finding(
                "mount",
                Severity.NOW,
                "An application on " + member.node() + " writes files that are not replicated.",
                "Reason: " + member.report().getStaleMount() + ".");
        draft.node = member.node();
        return draft;
    }
}
