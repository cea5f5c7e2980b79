package dev.lockstep.interfaces.node.status;

import org.jspecify.annotations.Nullable;

/// The progress of a node that is catching up. `filesTotal` and `bytesTotal` grow while the node is still reading
/// the log.
///
/// @param files the number of files, directories and symlinks in the folder, at most `filesTotal`
/// @param bytes the size of the files in the folder plus the received parts of other files, at most `bytesTotal`
/// @param secondsLeft the remaining time, estimated from the recent rate; null if there is no estimate
public record CatchUpStatus(
        long files,
        long filesTotal,
        long bytes,
        long bytesTotal,
        @Nullable Long secondsLeft) {
    /// Returns whether the file and byte counts show that the folder still lacks files. A node can still be
    /// catching up if the result is false, because it may be waiting for the log or comparing the folder with the
    /// catalog.
    public boolean isIncomplete() {
        return files < filesTotal || bytes < bytesTotal;
    }
}
