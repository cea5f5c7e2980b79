package dev.lockstep.history.rewind;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.query.ChosenImage;
import java.util.List;

/// The result of planning or performing a rewind.
public sealed interface RewindResult {
    record Planned(RewindPlan plan) implements RewindResult {}

    /// @param done the number of entries that were returned to their earlier state
    /// @param left the entries that could not be rewound, up to [#LEFT_MAX]
    /// @param undo the log index to rewind to in order to undo this rewind
    /// @param images the image that each SQLite database has got
    record Made(int done, int leftCount, List<Left> left, long undo, List<ChosenImage> images) implements RewindResult {
        static final int LEFT_MAX = 1_000;
    }

    record Left(RelativePath path, String reason) {}

    /// The path is unknown, or the log has not reached the requested index.
    record Missing(String reason) implements RewindResult {}

    /// The journal does not reach back to the requested point in time.
    record Gone(String reason) implements RewindResult {}

    record Refused(String reason) implements RewindResult {}

    record NoQuorum() implements RewindResult {}

    /// The cluster stopped committing proposals. To continue, run the same rewind again later.
    record Interrupted(int done, int of) implements RewindResult {}
}
