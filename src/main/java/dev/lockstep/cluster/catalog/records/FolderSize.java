package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.wire.Wire;

/// The size of the replicated folder.
///
/// @param entries the number of files, symlinks and directories
/// @param bytes the total size of the files
public record FolderSize(long entries, long bytes) {
    public static final FolderSize EMPTY = new FolderSize(0, 0);

    /// Returns the larger entry count and the larger byte count of the two sizes.
    FolderSize max(FolderSize other) {
        return new FolderSize(Math.max(entries, other.entries), Math.max(bytes, other.bytes));
    }

    static FolderSize of(Wire.FolderSize message) {
        return new FolderSize(message.getEntries(), message.getBytes());
    }

    Wire.FolderSize message() {
        return Wire.FolderSize.newBuilder().setEntries(entries).setBytes(bytes).build();
    }
}
