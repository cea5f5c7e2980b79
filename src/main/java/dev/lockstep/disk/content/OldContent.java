package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;

/// A content in this node's history.
///
/// @param diskBytes the disk space it occupies
/// @param sinceNanos when it became history, since 1970
/// @param wasPlaced whether it is known to have been in the folder before; if not, a pending proposal may need it
public record OldContent(Digest digest, long diskBytes, long sinceNanos, boolean wasPlaced) {
    private static final long BLOCK_BYTES = 4096;

    /// The disk space for a content of this size.
    public static long diskBytes(long sizeBytes) {
        return Math.ceilDiv(sizeBytes, BLOCK_BYTES) * BLOCK_BYTES;
    }
}
