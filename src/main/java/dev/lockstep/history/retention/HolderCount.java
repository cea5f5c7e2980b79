package dev.lockstep.history.retention;

import java.util.List;

/// Counts the contents that this server does not have and that too few other servers have. Each content is
/// counted on only one server, so the sum over all servers is the total for the cluster.
///
/// @param logIndex the log index up to which commits have been counted; -1 until the count covers all commits
///     before the last membership change
/// @param few the number of current and old contents that at least one server has, but fewer than a majority
/// @param isLasting whether `few` has not decreased for a minute
/// @param nowhere the number of files whose content no voter has
/// @param leaving the files and old versions that only the leaving voter has
public record HolderCount(long logIndex, long few, boolean isLasting, long nowhere, Files leaving) {
    static final HolderCount UNKNOWN = new HolderCount(-1, 0, false, 0, Files.NONE);

    /// @param some the paths of a few of the counted files
    public record Files(long count, List<String> some) {
        static final Files NONE = new Files(0, List.of());

        public Files {
            some = List.copyOf(some);
        }
    }

    public boolean isComplete() {
        return logIndex >= 0;
    }
}
