package dev.lockstep.history.rewind;

import dev.lockstep.base.model.RelativePath;
import java.util.List;

/// The result of planning or making a rewind.
public sealed interface RewindResult {
    record Planned(RewindPlan plan) implements RewindResult {}

    /// @param done the number of entries that are as they were
    /// @param left entries that stay as they are, at most [#LEFT_MAX]
    /// @param undo the log index to return to for the state before
    record Made(int done, int leftCount, List<Left> left, long undo) implements RewindResult {
        static final int LEFT_MAX = 1_000;
    }

    record Left(RelativePath path, String reason) {}

    /// The moment or the path is unknown.
    record Missing(String reason) implements RewindResult {}

    /// The moment is no longer known.
    record Gone(String reason) implements RewindResult {}

    record Refused(String reason) implements RewindResult {}

    record NoQuorum() implements RewindResult {}

    /// The cluster stopped deciding. The same rewind can go on later.
    record Interrupted(int done, int of) implements RewindResult {}
}
