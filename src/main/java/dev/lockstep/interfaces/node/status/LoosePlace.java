package dev.lockstep.interfaces.node.status;

import dev.lockstep.disk.state.Places;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/// A directory that was added with `lockstep place` but is no longer replicated. This happens if the directory is
/// not bind-mounted into the folder any more, for example because it was deleted and created again.
///
/// @param directory the path at which applications use the files
/// @param reason the explanation for the user
public record LoosePlace(String directory, String reason) {
    /// Compares each added directory with its mount point in the folder, and returns the directories that differ.
    public static List<LoosePlace> of(List<Places.Mount> places) {
        return places.stream()
                .flatMap(place -> reason(place)
                        .map(why -> new LoosePlace(place.directory().toString(), why))
                        .stream())
                .toList();
    }

    private static Optional<String> reason(Places.Mount place) {
        try {
            if (Files.isSameFile(place.directory(), place.point())) {
                return Optional.empty();
            }
        } catch (NoSuchFileException missing) {
            if (Files.notExists(place.directory())) {
                return Optional.of("the directory was deleted or renamed");
            }
        } catch (IOException unknown) {
            // An unprivileged node may not be allowed to enter the parent directories, so the node cannot tell
            // whether the directory is mounted. No problem is reported in that case.
            return Optional.empty();
        }
        return Optional.of("the directory was recreated, or is not mounted at " + place.point());
    }
}
