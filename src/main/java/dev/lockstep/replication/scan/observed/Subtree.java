package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.model.RelativePath;

/// The part of the folder that a `sync` barrier waits for: a path, its descendants and its ancestor directories.
public record Subtree(RelativePath top) {
    public static final Subtree WHOLE = new Subtree(RelativePath.ROOT);

    public boolean contains(RelativePath path) {
        return path.startsWith(top) || top.startsWith(path);
    }
}
