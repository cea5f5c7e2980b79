package dev.lockstep.replica;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.MemoryStore;
import dev.lockstep.content.ContentStore;
import dev.lockstep.content.UndoneFiles;
import dev.lockstep.folder.Durability;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.folder.Location;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.LinkTargets;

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

    LinkTargets linkTargets() {
        return new LinkTargets(Bytes.utf8(root.location().toAbsolutePath().toString()));
    }
}
