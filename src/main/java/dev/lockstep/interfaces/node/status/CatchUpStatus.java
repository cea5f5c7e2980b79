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
    /// The progress while the node reads the log. Its catalog then shows past states, whose totals would mislead.
    public static final CatchUpStatus UNKNOWN = new CatchUpStatus(0, 0, 0, 0, null);

    /// Keeps the totals from falling below earlier ones. Files that were deleted in the meantime count as done.
    public CatchUpStatus after(CatchUpStatus earlier) {
        long goneFiles = Math.max(0, earlier.filesTotal - filesTotal);
        long goneBytes = Math.max(0, earlier.bytesTotal - bytesTotal);
        return new CatchUpStatus(
                files + goneFiles, filesTotal + goneFiles, bytes + goneBytes, bytesTotal + goneBytes, secondsLeft);
    }

    /// Returns whether the file and byte counts show that the folder still lacks files. A node can still be
    /// catching up if the result is false, because it may be waiting for the log or comparing the folder with the
    /// catalog.
    public boolean isIncomplete() {
        return files < filesTotal || bytes < bytesTotal;
    }
}
