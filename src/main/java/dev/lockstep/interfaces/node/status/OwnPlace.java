package dev.lockstep.interfaces.node.status;

import dev.lockstep.disk.state.Places;

/// A directory on this server that `lockstep place` has mounted into the folder.
///
/// @param directory the path at which applications use the files
/// @param name the name of the mount point in the root of the folder
public record OwnPlace(String directory, String name) {
    public static OwnPlace of(Places.Mount mount) {
        return new OwnPlace(
                mount.directory().toString(), String.valueOf(mount.point().getFileName()));
    }
}
