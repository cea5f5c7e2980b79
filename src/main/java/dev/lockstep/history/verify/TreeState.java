package dev.lockstep.history.verify;

import java.util.List;

/// The tree of a node at one log index.
///
/// @param index         the catalog's applied index
/// @param catalogDigest equal on all nodes at the same index
/// @param folderDigest  of the folder index; equals the catalog's once the folder has caught up
/// @param differences   the first paths at which the folder differs from the catalog
public record TreeState(
        String node, long index, String catalogDigest, String folderDigest, long entries, List<String> differences) {
    public TreeState {
        differences = List.copyOf(differences);
    }
}
