package dev.lockstep.history.verify;

import java.util.List;

/// The result of [Gathering].
///
/// @param done whether this node's folder has all changes that the responding members had saved below the
///     requested path
/// @param index a log index that includes these changes, or -1 if they are not all committed
/// @param unsettled messages for the user about the files and members that are still pending
/// @param absent the members that did not respond and were not waited for
/// @param older always empty; the API keeps the field for existing clients
public record GatherReport(boolean done, long index, List<String> unsettled, List<String> absent, List<String> older) {
    public GatherReport {
        unsettled = List.copyOf(unsettled);
        absent = List.copyOf(absent);
        older = List.copyOf(older);
    }
}
