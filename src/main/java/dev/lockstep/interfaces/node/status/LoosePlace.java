package dev.lockstep.interfaces.node.status;

import dev.lockstep.disk.state.Places;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/// A place whose directory is not the one that the node finds in its folder, so it is not replicated.
///
/// @param directory where programs use the files
/// @param reason    to show to the user
public record LoosePlace(String directory, String reason) {
    /// Compares each place of a folder with its mount point, as this process finds them.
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
                return Optional.of("it was deleted or renamed");
            }
        } catch (IOException unknown) {
            // A node without privileges may not enter the directories above it.
            return Optional.empty();
        }
        return Optional.of("it was made anew, or is not mounted at " + place.point());
    }
}
