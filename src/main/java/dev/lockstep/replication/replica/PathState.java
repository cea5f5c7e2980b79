package dev.lockstep.replication.replica;

import dev.lockstep.base.model.RelativePath;
import java.time.Duration;
import java.util.Optional;

/// Describes how far the latest change of one path has progressed on this node.
///
/// @param cause the reason for the delay, worded to follow the path, such as "is being read"; empty if there is
///     nothing to explain
/// @param logIndex the log index of the path's last change in this node's catalog; 0 if the path is not in the
///     catalog
/// @param openFile the file that a program has open, if an open file is the cause
/// @param imageAge for a live database, the age of the last transaction in the image that this node has recorded
public record PathState(
        Stage stage, String cause, long logIndex, Optional<RelativePath> openFile, Optional<Duration> imageAge) {
    /// The stages that a change passes between the folder where it was made and the folders of other nodes.
    public enum Stage {
        THERE,
        /// The path is not in the catalog, and it is either not in the folder or has not been scanned yet.
        ABSENT,
        /// The file is of a kind that is never replicated, or it cannot be read.
        NOT_REPLICATED,
        /// The node has more pending changes than it can attribute to a directory.
        UNKNOWN,
        /// A local change is waiting for a program to close the file.
        OPEN,
        /// A local change is not committed yet.
        UNCOMMITTED,
        /// A local change cannot be committed until an administrator fixes a problem, such as a full disk.
        BLOCKED,
        /// A committed change has not been written to this folder yet.
        UNPLACED,
        /// A committed change cannot be written to this folder until somebody fixes a problem, such as a denied
        /// permission.
        UNPLACEABLE
    }
}
