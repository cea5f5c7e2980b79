package dev.lockstep.history.verify;

import java.util.List;

/// The result of [Gathering].
///
/// @param done      whether this folder has all that the answering members had saved in the subtree
/// @param index     log index that includes these changes; -1 if they are not all committed
/// @param unsettled the files and members that are still waited for, for the user
/// @param absent    members that do not answer and were not waited for
/// @param older     members of an older build, which were waited for until they had no uncommitted change at all
public record GatherReport(boolean done, long index, List<String> unsettled, List<String> absent, List<String> older) {
    public GatherReport {
        unsettled = List.copyOf(unsettled);
        absent = List.copyOf(absent);
        older = List.copyOf(older);
    }
}
