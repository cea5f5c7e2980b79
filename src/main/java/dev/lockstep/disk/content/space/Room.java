package dev.lockstep.disk.content.space;

import java.io.IOException;

/// The free space of a disk.
///
/// @param bytes the number of bytes that can be written
/// @param files the number of files that can be created; [Long#MAX_VALUE] if the file system has no limit
/// @param diskBytes the size of the disk
public record Room(long bytes, long files, long diskBytes) {
    /// Prunes old contents when the disk is full.
    @FunctionalInterface
    public interface Maker {
        /// Waits for the control loop, so do not call it there.
        ///
        /// @return whether to try again to write so many bytes
        boolean makeRoom(long bytes) throws IOException;

        /// @throws IOException if a content of this size must not be received
        default void admit(long bytes) throws IOException {}
    }
}
