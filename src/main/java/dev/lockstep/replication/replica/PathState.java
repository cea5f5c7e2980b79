package dev.lockstep.replication.replica;

import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// Where the latest change of one path is on this node.
///
/// @param cause    a clause without a subject, such as "is being read"; empty if there is nothing to explain
/// @param logIndex of the path's last change in this node's catalog; 0 if the catalog lacks the path
/// @param openFile the file that a program has open, if that is the cause
public record PathState(Stage stage, String cause, long logIndex, Optional<RelativePath> openFile) {
    /// The stages of a change from one folder to another.
    public enum Stage {
        THERE,
        /// Neither the folder nor the catalog has the path, or the folder has not been scanned there.
        ABSENT,
        /// It is never replicated as it is, or cannot be read.
        NOT_REPLICATED,
        /// A change in this folder waits for a program to close the file.
        OPEN,
        /// A change in this folder is not committed.
        UNCOMMITTED,
        /// The same, until a person acts.
        BLOCKED,
        /// A committed change is not in this folder yet.
        UNPLACED,
        /// The same, until a person acts.
        UNPLACEABLE
    }
}
