package dev.lockstep.history.retention;

import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.List;

/// Counts the under-replicated file contents that this server does not have. Only one server counts each content,
/// so the sum over all servers is the total for the cluster.
///
/// @param logIndex the log index up to which the numbers are complete. After a membership change, it is -1 until
///     all earlier commits have been examined again
/// @param few the number of current and old file contents that are on at least one server, but on fewer than a
///     majority of the servers
/// @param isLasting whether `few` has not decreased for a minute
/// @param nowhere the number of files whose content no voter has
/// @param leaving the files and old versions that are stored only on the voter that is being removed
/// @param gone the old versions that no server had when the count began. Every server counts all of them
public record HolderCount(long logIndex, long few, boolean isLasting, long nowhere, Files leaving, Gone gone) {
    static final HolderCount UNKNOWN = new HolderCount(-1, 0, false, 0, Files.NONE, Gone.NONE);

    /// @param untilMillis when the newest of the counted versions was replaced, in milliseconds since 1970
    public record Gone(long versions, long untilMillis) {
        static final Gone NONE = new Gone(0, 0);

        Gone with(HistoryRecord line) {
            return new Gone(
                    versions + 1,
                    Math.max(untilMillis, line.superseded().orElseThrow().clockMillis()));
        }
    }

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
