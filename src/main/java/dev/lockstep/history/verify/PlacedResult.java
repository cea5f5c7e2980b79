package dev.lockstep.history.verify;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import java.util.List;
import java.util.Optional;

/// The result of waiting until a folder has all commits up to a log index.
///
/// @param late the reason why commits are still missing; empty if no commit is missing
/// @param unplaced the entries that were skipped because a local problem prevents this node from writing them
public record PlacedResult(Optional<String> late, List<Problem> unplaced) {
    public PlacedResult {
        unplaced = List.copyOf(unplaced);
    }

    /// Returns whether the list `unplaced` may have been truncated.
    public boolean isCut() {
        return unplaced.size() >= Limits.REFUSALS_MAX;
    }
}
