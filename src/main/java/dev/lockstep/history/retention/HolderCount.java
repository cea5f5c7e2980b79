package dev.lockstep.history.retention;

import java.util.List;

/// The contents that a server lacks and too few others hold. Each content counts on one server only, so the sum over
/// the servers is the figure of the cluster.
///
/// @param logIndex   the count covers the commits up to here; -1 until it covers those before the last change of
/// members
/// @param few        current and old contents with fewer holders than a majority of the servers, but at least one
/// @param isLasting  whether `few` has not fallen for a minute
/// @param nowhere    the number of files that no voter holds
/// @param leaving    files, and old versions of them, that only the voter that is leaving holds
public record HolderCount(long logIndex, long few, boolean isLasting, long nowhere, Files leaving) {
    static final HolderCount UNKNOWN = new HolderCount(-1, 0, false, 0, Files.NONE);

    /// @param some of their paths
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
