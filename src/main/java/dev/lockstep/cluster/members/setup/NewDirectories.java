package dev.lockstep.cluster.members.setup;

import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/// Directories created while a node is set up. They are removed if the setup is refused.
final class NewDirectories {
    private final NodeHome home;
    /// Children first.
    private final List<Path> missing = new ArrayList<>();

    /// Call this before any directory is created.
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

    /// Keeps directories that contain files of others.
    void remove() throws IOException {
        if (missing.contains(home.state()) && Files.exists(home.state())) {
            try (Stream<Path> all = Files.walk(home.state())) {
                for (Path each : all.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(each);
                }
            }
        }
        for (Path each : missing) {
            try {
                Files.deleteIfExists(each);
            } catch (DirectoryNotEmptyException used) {
                // Not empty: keep it and its parents.
            }
        }
    }
}
