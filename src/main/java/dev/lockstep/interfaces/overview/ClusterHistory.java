package dev.lockstep.interfaces.overview;

import dev.lockstep.base.text.Words;
import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Describes how far back old file versions are available on all servers, in the form that the API returns. An
/// individual server may keep older versions. Times are in milliseconds since 1970, or 0 if no server has
/// reported a time.
///
/// @param completeSince the earliest time to which the folder can be rewound without needing a pruned version
/// @param deletedSince the time since which the last version of every deleted or overwritten file is kept
/// @param warnings one warning for each limit that caused versions to be pruned before their retention time
///     ended, one warning if old versions were lost, and one warning if an erasure is unfinished
public record ClusterHistory(long completeSince, long deletedSince, List<String> warnings) {
    public ClusterHistory {
        warnings = List.copyOf(warnings);
    }

    static ClusterHistory of(ClusterFacts facts) {
        long completeSince = 0;
        long deletedSince = 0;
        Wire.NodeReport.Reach newestLoss = Wire.NodeReport.Reach.getDefaultInstance();
        Map<String, List<String>> pruners = new TreeMap<>();
        for (MemberFacts server :
                facts.those(member -> member.votes() && member.isAnswering() && !facts.isWitness(member))) {
            Wire.NodeReport.Reach reach = server.report().getReach();
            completeSince = Math.max(completeSince, reach.getCompleteSince());
            deletedSince = Math.max(deletedSince, reach.getDeletedSince());
            newestLoss = reach.getGoneUntil() > newestLoss.getGoneUntil() ? reach : newestLoss;
            if (!reach.getPrunedEarlyBy().isEmpty()) {
                pruners.computeIfAbsent(reach.getPrunedEarlyBy(), _ -> new ArrayList<>())
                        .add(server.node());
            }
        }
        List<String> warnings = new ArrayList<>();
        pruners.forEach(
                (limit, nodes) -> warnings.add("The last versions of some files were pruned before history-age on "
                        + Words.list(nodes) + ", because " + cause(limit)));
        // Pruning explains every missing version up to `completeSince`. A newer one was lost.
        if (newestLoss.getGoneUntil() > completeSince) {
            long count = newestLoss.getGoneVersions();
            warnings.add(Words.count(count, "old version") + " cannot be restored, because no server has the data."
                    + " This happens if disks are replaced before the other servers have copied their history.");
            completeSince = newestLoss.getGoneUntil();
            deletedSince = Math.max(deletedSince, completeSince);
        }
        if (!facts.erasing().isEmpty()) {
            warnings.add("An erasure is not finished on " + Words.list(facts.erasing())
                    + ". A member that is offline finishes the erasure when it reconnects.");
        }
        return new ClusterHistory(completeSince, deletedSince, warnings);
    }

    private static String cause(String limit) {
        return switch (limit) {
            case "disk" -> "the disk had too little free space. Run lockstep usage to find the largest files.";
            case "records" ->
                "the history reached its maximum number of records. Add ignore rules for directories in which many"
                        + " files are created and deleted.";
            default -> "the limit " + limit + " was reached. Raise the limit to keep more versions.";
        };
    }
}
