package dev.lockstep.history.verify;

import java.util.List;

/// The result of a barrier.
///
/// @param done      whether every change before the call is committed, and placed everywhere if that was requested
/// @param index     log index that includes these changes
/// @param unsettled reasons why the barrier has not passed, for the user
/// @param absent    members that do not answer and were not waited for
/// @param unplaced  entries that a member cannot place and that were not waited for
/// @param joining   servers that have not finished joining and were not waited for
/// @param changing  files of this folder that change faster than they can be read; they are not committed, even if
///     `done` is true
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

    /// @param path in the form for people
    public record Unplaced(String node, String path, String reason) {}
}
