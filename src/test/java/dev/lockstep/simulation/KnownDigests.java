package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The digests of all contents of a run. The same content is on several machines and is asked for often; to hash it
/// each time would take most of the time of a run with large files.
final class KnownDigests {
    private static final int HASHED_BYTES = 64;

    private final Map<Content, Digest> digests = new HashMap<>();

    /// Has a quick hash: contents of the same size rarely begin alike.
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

    /// Of the bytes of a file, or the target of a symlink.
    Digest of(Inode inode) {
        return of(inode.kind == Kind.SYMLINK ? inode.target : Bytes.wrap(inode.bytes));
    }
}
