package dev.lockstep.interfaces.node.status;

import org.jspecify.annotations.Nullable;

/// The progress of a node that is catching up. The totals grow while the node is still reading the log.
///
/// @param files       files, directories and links in the folder, at most `filesTotal`
/// @param bytes       size of these files and of the parts of others that have arrived, at most `bytesTotal`
/// @param secondsLeft estimated from the recent rate; null if there is no estimate
public record CatchUpStatus(
        long files,
        long filesTotal,
        long bytes,
        long bytesTotal,
        @Nullable Long secondsLeft) {
    /// Whether the totals show that files are missing. If not, the node is waiting for the log, or is comparing.
    public boolean isIncomplete() {
        return files < filesTotal || bytes < bytesTotal;
    }
}
