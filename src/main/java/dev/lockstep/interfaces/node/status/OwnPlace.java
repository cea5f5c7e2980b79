package dev.lockstep.interfaces.node.status;

import dev.lockstep.disk.state.Places;

/// A directory of this server that is mounted into the folder.
///
/// @param directory where programs use the files
/// @param name      at the top of the folder
public record OwnPlace(String directory, String name) {
    public static OwnPlace of(Places.Mount mount) {
        return new OwnPlace(
                mount.directory().toString(), String.valueOf(mount.point().getFileName()));
    }
}
