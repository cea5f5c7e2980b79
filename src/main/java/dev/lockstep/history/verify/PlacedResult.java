package dev.lockstep.history.verify;

import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Problem;
import java.util.List;
import java.util.Optional;

/// The result of waiting until a folder has all commits up to a log index.
///
/// @param late     why some commits are still missing; empty if none is
/// @param unplaced entries that this node cannot place for a reason of its own disk, and that were not waited for
public record PlacedResult(Optional<String> late, List<Problem> unplaced) {
    public PlacedResult {
        unplaced = List.copyOf(unplaced);
    }

    /// Whether more entries than the listed ones may be unplaced.
    public boolean isCut() {
        return unplaced.size() >= Limits.REFUSALS_MAX;
    }
}
