package dev.lockstep.replication.replica.core;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.index.FolderIndex;

/// The folder, and all that this node stores about it.
///
/// @param staged     the directory for revisions about to be placed
/// @param undone     keeps the files whose changes are undone
/// @param durability of folder and state directory
public record FolderStores(
        Catalog catalog,
        FolderIndex index,
        FolderRoot root,
        Location staged,
        ContentStore contents,
        UndoneFiles undone,
        Durability durability) {

    /// With an empty catalog nothing is placed, and sync points keep the contents of the log as history.
    public FolderStores ofWitness() {
        return new FolderStores(new Catalog(new MemoryStore()), index, root, staged, contents, undone, durability);
    }
}
