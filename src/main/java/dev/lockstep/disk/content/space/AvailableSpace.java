package dev.lockstep.disk.content.space;

import java.io.IOException;

/// The free space of a disk.
///
/// @param bytes the number of bytes that can be written
/// @param files the number of files that can be created; [Long#MAX_VALUE] if the file system has no limit
/// @param diskBytes the size of the disk
public record AvailableSpace(long bytes, long files, long diskBytes) {
    /// Frees disk space by pruning old file versions when the disk is full.
    @FunctionalInterface
    public interface Reclaimer {
        /// Tries to free enough disk space for this number of bytes. This method blocks until the control loop
        /// responds, so calling it from the control loop would deadlock.
        ///
        /// @return whether the write should be retried
        boolean reclaimSpace(long bytes) throws IOException;

        /// Checks whether this node may receive a file of this size.
        ///
        /// @throws IOException if the file must be refused
        default void admit(long bytes) throws IOException {}
    }
}
