package dev.lockstep.history.verify;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import java.util.List;
import java.util.Optional;

/// The result of waiting until a folder has all commits up to a log index.
///
/// @param late the reason why commits are still missing; empty if no commit is missing
/// @param unplaced the entries that this node cannot write because of a local problem, and that were not waited
///     for
public record PlacedResult(Optional<String> late, List<Problem> unplaced) {
    public PlacedResult {
        unplaced = List.copyOf(unplaced);
    }

    /// Returns whether the list of unplaced entries may have been truncated.
    public boolean isCut() {
        return unplaced.size() >= Limits.REFUSALS_MAX;
    }
}
