package dev.lockstep.history.verify;

import java.util.List;

/// The result of [Gathering].
///
/// @param done whether this folder has everything that the responding members had saved in the subtree
/// @param index a log index that includes these changes, or -1 if they are not all committed
/// @param unsettled messages for the user about the files and members that are still pending
/// @param absent the members that did not respond and were not waited for
/// @param older the members that run an older version. The wait for them lasted until they had no uncommitted
///     changes anywhere in their folders
public record GatherReport(boolean done, long index, List<String> unsettled, List<String> absent, List<String> older) {
    public GatherReport {
        unsettled = List.copyOf(unsettled);
        absent = List.copyOf(absent);
        older = List.copyOf(older);
    }
}
