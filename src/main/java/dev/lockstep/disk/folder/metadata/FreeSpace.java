package dev.lockstep.disk.folder.metadata;

/// The size and the free space of a file system.
///
/// @param totalBytes the total size
/// @param availableBytes the free space that is available to unprivileged users
/// @param freeInodes the number of files that can still be created; 0 if the file system is full or has no limit
/// @param totalInodes the maximum number of files; 0 if there is no limit
/// @param writableBytes the free space that this process can use. On ext4, root has more than `availableBytes`
public record FreeSpace(long totalBytes, long availableBytes, long freeInodes, long totalInodes, long writableBytes) {
    /// The size that represents "unlimited". It is small enough that the sum of several such sizes does not
    /// overflow.
    private static final long UNLIMITED_BYTES = 1L << 60;

    /// A file system without a size limit, such as ramfs, reports 0 for both sizes. It is treated as unlimited,
    /// not as full.
    public FreeSpace {
        if (totalBytes == 0) {
            totalBytes = UNLIMITED_BYTES;
            availableBytes = UNLIMITED_BYTES;
            writableBytes = UNLIMITED_BYTES;
        }
    }

    /// Describes a file system that has the same free space for all users.
    public FreeSpace(long totalBytes, long availableBytes, long freeInodes, long totalInodes) {
        this(totalBytes, availableBytes, freeInodes, totalInodes, availableBytes);
    }

    public boolean isUnlimited() {
        return totalBytes == UNLIMITED_BYTES;
    }

    /// Returns the number of files that can still be created, or [Long#MAX_VALUE] if there is no limit.
    public long usableInodes() {
        return totalInodes == 0 ? Long.MAX_VALUE : freeInodes;
    }
}
