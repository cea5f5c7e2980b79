package dev.lockstep.cluster.members.setup;

import java.util.List;

/// The effect of joining on a folder that has files. Joining never deletes any.
///
/// @param same      number of entries that are equal here and in the cluster
/// @param onlyHere  number of entries that will be copied to the other nodes
/// @param different number of files with two contents: the cluster's keeps the name, the local one becomes a
///     conflict copy
/// @param missing   number of entries that will be copied to this folder
/// @param ignored   number of entries that are only here and that the cluster ignores; not in `onlyHere`
/// @param mayIgnoreMore whether `onlyHere` may include ignored entries: the member could not apply the cluster's
///     rules, or this folder has other ones
/// @param examples  some of the different paths, to show to the user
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
