package dev.lockstep.cluster.members.setup;

import java.util.List;

/// Describes what joining a cluster will do to a folder that already contains files. Joining never deletes files.
///
/// @param same the number of entries that are identical in this folder and in the cluster
/// @param onlyHere the number of entries that will be copied to the other nodes
/// @param different the number of files whose content differs. The cluster's version keeps the name, and the
///     local version becomes a conflict copy
/// @param missing the number of entries that will be copied to this folder
/// @param ignored the number of entries that exist only in this folder and match the cluster's ignore rules. They
///     are not counted in `onlyHere`
/// @param mayIgnoreMore whether `onlyHere` may include ignored entries. This is the case if the inviting member
///     could not apply the cluster's ignore rules, or if this folder has different rules
/// @param examples some of the paths that differ, to show to the user
public record JoinPlan(
        long same,
        long onlyHere,
        long different,
        long missing,
        long ignored,
        boolean mayIgnoreMore,
        List<String> examples) {
    public JoinPlan {
        examples = List.copyOf(examples);
    }

    public boolean isEmptyFolder() {
        return same + onlyHere + different + ignored == 0;
    }
}
