package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Caches the digests of all file contents in a run. The same content exists on several machines, and its digest
/// is needed often. Without the cache, hashing would take most of the time in a run with large files.
final class KnownDigests {
    private static final int HASHED_BYTES = 64;

    private final Map<Content, Digest> digests = new HashMap<>();

    /// A cache key for the content of a file. Its hash code uses only the size and the first bytes, which are
    /// rarely both equal for different files.
    private record Content(Bytes bytes) {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Content(Bytes others) && Arrays.equals(bytes.unsafeArray(), others.unsafeArray());
        }

        @Override
        public int hashCode() {
            int hash = bytes.size();
            for (int i = 0; i < Math.min(HASHED_BYTES, bytes.size()); i++) {
                hash = 31 * hash + bytes.at(i);
            }
            return hash;
        }
    }

    Digest of(Bytes bytes) {
        return digests.computeIfAbsent(new Content(bytes), _ -> Digest.of(bytes));
    }

    /// Returns the digest of a file's bytes or of a symlink's target.
    Digest of(Inode inode) {
        return of(inode.kind == Kind.SYMLINK ? inode.target : Bytes.wrap(inode.bytes));
    }
}
