package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// How far back the history reaches on all servers, as the API returns it. One of them may have older versions.
/// Times are milliseconds since 1970, or 0 if no server has reported them.
///
/// @param completeSince a rewind to this time or a later one lacks no pruned version
/// @param deletedSince  the last versions of the files that were deleted or overwritten since then are kept
/// @param warnings      a sentence or two about each early pruning, and about unfinished erasures
public record ClusterHistory(long completeSince, long deletedSince, List<String> warnings) {
    public ClusterHistory {
        warnings = List.copyOf(warnings);
    }

    static ClusterHistory of(ClusterFacts facts) {
        long completeSince = 0;
        long deletedSince = 0;
        Map<String, List<String>> pruners = new TreeMap<>();
        for (MemberFacts server :
                facts.those(member -> member.votes() && member.isAnswering() && !facts.isWitness(member))) {
            Wire.NodeReport.Reach reach = server.report().getReach();
            completeSince = Math.max(completeSince, reach.getCompleteSince());
            deletedSince = Math.max(deletedSince, reach.getDeletedSince());
            if (!reach.getPrunedEarlyBy().isEmpty()) {
                pruners.computeIfAbsent(reach.getPrunedEarlyBy(), _ -> new ArrayList<>())
                        .add(server.node());
            }
        }
        List<String> warnings = new ArrayList<>();
        pruners.forEach(
                (limit, nodes) -> warnings.add("The last versions of some files were pruned before history-age on "
                        + Words.list(nodes) + ", because " + cause(limit)));
        if (!facts.erasing().isEmpty()) {
            warnings.add("An erasure is not finished on " + Words.list(facts.erasing())
                    + ". A member that is off erases when it returns.");
        }
        return new ClusterHistory(completeSince, deletedSince, warnings);
    }

    private static String cause(String limit) {
        return switch (limit) {
            case "disk" -> "the disk had too little free space. lockstep usage shows the largest files.";
            case "records" ->
                "the catalog reached its limit of records. Ignore directories in which many files come and go.";
            default -> "the limit " + limit + " was reached. Raise it to keep more.";
        };
    }
}
