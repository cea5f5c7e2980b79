package dev.lockstep.disk.folder.metadata;

/// Free space of a file system.
///
/// @param totalBytes     total size
/// @param availableBytes available to ordinary users
/// @param freeInodes     number of further entries that fit; 0 also if the file system has no limit
/// @param totalInodes    maximum number of entries; 0 if there is no limit
public record FreeSpace(long totalBytes, long availableBytes, long freeInodes, long totalInodes) {
    /// Small enough for sums of several.
    private static final long UNLIMITED_BYTES = 1L << 60;

    /// A file system without a limit, such as ramfs, reports 0 for both sizes. It is not full.
    public FreeSpace {
        if (totalBytes == 0) {
            totalBytes = UNLIMITED_BYTES;
            availableBytes = UNLIMITED_BYTES;
        }
    }
}
