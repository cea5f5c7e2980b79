package dev.lockstep.history.verify;

import java.util.List;

/// The result of `lockstep sync`; see [Barrier].
///
/// @param done whether every change before the call is committed and, if requested, written to the other folders
/// @param index a log index that includes these changes
/// @param unsettled messages for the user that explain why the wait did not succeed
/// @param absent the members that did not respond and were not waited for
/// @param unplaced the entries that the sync skipped because a member cannot write them to its folder
/// @param joining the servers that have not finished joining and were not waited for
/// @param changing the files in this folder that change faster than they can be read. They are not committed,
///     even if `done` is true
public record SyncReport(
        boolean done,
        long index,
        List<String> unsettled,
        List<String> absent,
        List<Unplaced> unplaced,
        List<String> joining,
        List<PathProblem> changing) {
    public SyncReport {
        unsettled = List.copyOf(unsettled);
        absent = List.copyOf(absent);
        unplaced = List.copyOf(unplaced);
        joining = List.copyOf(joining);
        changing = List.copyOf(changing);
    }

    /// @param path the path, formatted for display
    public record Unplaced(String node, String path, String reason) {}
}
