package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;

/// A path below a root.
///
/// @param isInFolder whether the path is visible to users
public record Location(FolderRoot root, RelativePath path, boolean isInFolder) {
    public Location child(Name name) {
        return new Location(root, path.child(name), isInFolder);
    }

    public Location directory() {
        return new Location(root, path.parent(), isInFolder);
    }
}
