package dev.lockstep.cluster.members.setup;

import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tracks the directories that are created while a node is set up, so that they can be removed if the setup is
/// refused.
final class NewDirectories {
    private final NodeHome home;
    /// The directories that did not exist before the setup, with children before their parents.
    private final List<Path> missing = new ArrayList<>();

    /// Records which directories do not exist yet. Call this constructor before any directory is created.
    NewDirectories(NodeHome home) {
        this.home = home;
        for (Path directory : List.of(home.state(), home.folder())) {
            for (Path each = directory; each != null && isMissing(each); each = each.getParent()) {
                missing.add(each);
            }
        }
    }

    private static boolean isMissing(Path path) {
        return Files.notExists(path, LinkOption.NOFOLLOW_LINKS);
    }

    /// Removes the new directories, but keeps any directory in which someone else has created files.
    void remove() throws IOException {
        if (missing.contains(home.state())) {
            DurableFiles.removeTree(home.state());
        }
        for (Path each : missing) {
            try {
                Files.deleteIfExists(each);
            } catch (DirectoryNotEmptyException used) {
                // The directory is not empty, so it is kept together with its parents.
            }
        }
    }
}
