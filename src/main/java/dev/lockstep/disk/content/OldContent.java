package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;

/// The content of an old file version in this node's history.
///
/// @param diskBytes the disk space that the content occupies
/// @param sinceNanos the time at which the content entered the history, in nanoseconds since 1970
/// @param wasPlaced whether the content is known to have been in the folder at some time. If false, a pending
///     proposal may still need the content
/// @param isOuter whether the content is in the [OuterHistory]
public record OldContent(Digest digest, long diskBytes, long sinceNanos, boolean wasPlaced, boolean isOuter) {
    private static final long BLOCK_BYTES = 4096;

    /// Returns the disk space that a file of this size occupies, rounded up to whole blocks.
    public static long diskBytes(long sizeBytes) {
        return Math.ceilDiv(sizeBytes, BLOCK_BYTES) * BLOCK_BYTES;
    }
}
