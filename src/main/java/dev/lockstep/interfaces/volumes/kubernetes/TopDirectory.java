package dev.lockstep.interfaces.volumes.kubernetes;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/// Sets the permissions of a volume's top-level directory, but never of the files inside it. The node replicates
/// the new permissions like any other change.
final class TopDirectory {
    private static final int MODE_BITS = 07777;
    private static final int NEW = 0755;
    private static final int OPEN_TO_ALL = 0777;
    private static final int SETGID_AND_GROUP = 02070;

    private TopDirectory() {}

    /// Makes a new volume writable for pods of any user. The directory is left unchanged if it contains files or
    /// if its mode is not the default for a new directory.
    static void openIfNew(Path top) throws IOException {
        try (Stream<Path> entries = Files.list(top)) {
            if (mode(top) == NEW && entries.findAny().isEmpty()) {
                Files.setAttribute(top, "unix:mode", OPEN_TO_ALL, NOFOLLOW_LINKS);
            }
        }
    }

    /// Assigns the directory to a pod's `fsGroup` and sets the setgid bit, so that new files inherit the group.
    static void giveTo(Path top, int group) throws IOException {
        if ((int) Files.getAttribute(top, "unix:gid", NOFOLLOW_LINKS) != group) {
            Files.setAttribute(top, "unix:gid", group, NOFOLLOW_LINKS);
        }
        int mode = mode(top);
        if ((mode & SETGID_AND_GROUP) != SETGID_AND_GROUP) {
            Files.setAttribute(top, "unix:mode", mode | SETGID_AND_GROUP, NOFOLLOW_LINKS);
        }
    }

    private static int mode(Path top) throws IOException {
        return (int) Files.getAttribute(top, "unix:mode", NOFOLLOW_LINKS) & MODE_BITS;
    }
}
