package dev.lockstep.replication.watch;

import org.jspecify.annotations.Nullable;

/// Whether the watch receives all events.
///
/// @param directories number of watched directories
/// @param degraded    reason why only rescans find some changes; null if all events are received
public record WatchState(int directories, @Nullable String degraded) {
    public boolean isOk() {
        return degraded == null;
    }
}
