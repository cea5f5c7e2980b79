package dev.lockstep.replication.replica.core;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.index.FolderIndex;

/// The folder, and everything that this node stores about it.
///
/// @param staged the staging directory, where files are prepared before they are renamed into the folder
/// @param undone keeps copies of the files whose local changes are reverted
/// @param durability syncs the folder and the state directory to disk
public record FolderStores(
        Catalog catalog,
        FolderIndex index,
        FolderRoot root,
        Location staged,
        ContentStore contents,
        UndoneFiles undone,
        Durability durability) {
    /// Returns a copy with an empty catalog, for a witness (a node that votes but has no folder). The replica
    /// then writes no files to a folder. Its checkpoints save the file contents from the Raft log to the history
    /// instead.
    public FolderStores ofWitness() {
        return new FolderStores(new Catalog(new MemoryStore()), index, root, staged, contents, undone, durability);
    }
}
