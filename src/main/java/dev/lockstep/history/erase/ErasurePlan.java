package dev.lockstep.history.erase;

import java.util.List;

/// The effect of an erasure, as the API returns it.
///
/// @param now      the log index at which it was planned
/// @param until    versions that were superseded up to this log index are erased
/// @param files    the number of files and symlinks that lose versions
/// @param bytes    the total size of these versions
/// @param some     the first paths of these files
/// @param current  the number of current files at or below the path, which stay
/// @param shared   the first paths that keep one of the contents, as their current or an old version
/// @param hasMoreShared whether there are more such paths

public record ErasurePlan(
        long now,
        long until,
        long files,
        long versions,
        long bytes,
        List<String> some,
        long current,
        List<String> shared,
        boolean hasMoreShared) {
    public static final int SOME_MAX = 10;

    public ErasurePlan {
        some = List.copyOf(some);
        shared = List.copyOf(shared);
    }
}
