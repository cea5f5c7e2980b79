package dev.lockstep.replication.watch;

import dev.lockstep.base.failure.ErrorCode;
import org.jspecify.annotations.Nullable;

/// Describes whether the watch receives all events.
///
/// @param directories the number of watched directories
/// @param degraded the reason why some changes are found only by rescans; null if all events are received
public record WatchState(int directories, @Nullable String degraded, ErrorCode code) {
    public WatchState(int directories, @Nullable String degraded) {
        this(directories, degraded, ErrorCode.OTHER);
    }

    public boolean isOk() {
        return degraded == null;
    }
}
