package dev.lockstep.history.verify;

import java.util.List;

/// The state of a node's catalog and folder at one log index.
///
/// @param index the applied index of the catalog
/// @param catalogDigest the digest of the catalog, which is equal on all nodes at the same index
/// @param folderDigest the digest of the folder index, which equals `catalogDigest` once the folder has caught up
/// @param differences the first paths at which the folder differs from the catalog
/// @param uncompared those of the `differences` that prove nothing, such as changes in progress
public record TreeState(
        String node,
        long index,
        String catalogDigest,
        String folderDigest,
        long entries,
        List<String> differences,
        List<String> uncompared) {
    public TreeState {
        differences = List.copyOf(differences);
        uncompared = List.copyOf(uncompared);
    }
}
