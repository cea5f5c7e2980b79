package dev.lockstep.replication.watch;

import org.jspecify.annotations.Nullable;

/// Describes whether the watch receives all events.
///
/// @param directories the number of watched directories
/// @param degraded the reason why some changes are found only by rescans; null if all events are received
public record WatchState(int directories, @Nullable String degraded) {
    public boolean isOk() {
        return degraded == null;
    }
}
