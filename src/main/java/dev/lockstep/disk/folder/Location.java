package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;

/// A path together with the root that it is relative to.
///
/// @param isInFolder whether the path is visible to users, as opposed to being private to the node
public record Location(FolderRoot root, RelativePath path, boolean isInFolder) {
    public Location child(Name name) {
        return new Location(root, path.child(name), isInFolder);
    }

    public Location directory() {
        return new Location(root, path.parent(), isInFolder);
    }

    public boolean isDirectlyIn(Location directory) {
        return root.equals(directory.root) && path.parent().equals(directory.path);
    }
}
