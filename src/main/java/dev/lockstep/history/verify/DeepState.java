package dev.lockstep.history.verify;

import java.util.List;

/// The progress and result of a deep verification on one node, as the API reports them.
///
/// @param running whether the node is still reading files
/// @param files the number of files read so far, out of `filesTotal`
/// @param damaged the files that were corrupted on disk, each with the result of the repair
/// @param unreadable the files that could not be read
/// @param good whether every file read so far is intact or has been repaired
public record DeepState(
        String node,
        boolean running,
        long files,
        long filesTotal,
        long bytes,
        List<PathProblem> damaged,
        List<PathProblem> unreadable,
        boolean good) {
    public DeepState {
        damaged = List.copyOf(damaged);
        unreadable = List.copyOf(unreadable);
    }
}
