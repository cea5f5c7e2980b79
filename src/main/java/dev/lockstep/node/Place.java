package dev.lockstep.node;

import dev.lockstep.state.Places;

/// A directory of a server that is mounted into the folder.
///
/// @param directory where programs use the files
/// @param name      at the top of the folder
public record Place(String directory, String name) {
    static Place of(Places.Mount mount) {
        return new Place(
                mount.directory().toString(), String.valueOf(mount.point().getFileName()));
    }
}
