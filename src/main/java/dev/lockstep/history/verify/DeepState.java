package dev.lockstep.history.verify;

import java.util.List;

/// Progress and result of a deep verification on one node, as the API reports it.
///
/// @param running    whether the node is still reading
/// @param files      number of files read so far, of `filesTotal`
/// @param damaged    files whose bytes had changed although nothing had written to them, and the result of their
///     repair
/// @param unreadable files that could not be read
/// @param good       whether every file read so far is correct now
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
