package dev.lockstep.disk.folder.metadata;

/// The size and the free space of a file system.
///
/// @param totalBytes the total size
/// @param availableBytes the free space that is available to unprivileged users
/// @param freeInodes the number of files that can still be created; 0 if the file system is full or has no limit
/// @param totalInodes the maximum number of files; 0 if there is no limit
public record FreeSpace(long totalBytes, long availableBytes, long freeInodes, long totalInodes) {
    /// The size that represents "unlimited". It is small enough that the sum of several such sizes does not
    /// overflow.
    private static final long UNLIMITED_BYTES = 1L << 60;

    /// A file system without a size limit, such as ramfs, reports 0 for both sizes. It is treated as unlimited,
    /// not as full.
    public FreeSpace {
        if (totalBytes == 0) {
            totalBytes = UNLIMITED_BYTES;
            availableBytes = UNLIMITED_BYTES;
        }
    }
}
