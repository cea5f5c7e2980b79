package dev.lockstep.interfaces.volumes.kubernetes;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.linux.NativeCalls;
import dev.lockstep.disk.linux.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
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
    private static final int GROUP_AND_OTHERS = 0077;
    private static final int GROUP_WRITES = 0775;
    /// The errno ENODATA, which getxattr(2) returns if the attribute does not exist.
    private static final int NO_ATTRIBUTE = 61;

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

    /// Makes the directory that contains all volumes accessible only to its owner.
    static void makePrivate(Path volumes) throws IOException {
        int mode = mode(volumes);
        if ((mode & GROUP_AND_OTHERS) != 0) {
            Files.setAttribute(volumes, "unix:mode", mode & ~GROUP_AND_OTHERS, NOFOLLOW_LINKS);
        }
    }

    /// Assigns the directory to a pod's `fsGroup`. New files inherit the group through the setgid bit, and are
    /// writable for the group through a default ACL, whatever the umask of the pod is.
    static void giveTo(Path top, int group) throws IOException {
        if ((int) Files.getAttribute(top, "unix:gid", NOFOLLOW_LINKS) != group) {
            Files.setAttribute(top, "unix:gid", group, NOFOLLOW_LINKS);
        }
        int mode = mode(top);
        if ((mode & SETGID_AND_GROUP) != SETGID_AND_GROUP) {
            Files.setAttribute(top, "unix:mode", mode | SETGID_AND_GROUP, NOFOLLOW_LINKS);
        }
        addDefaultList(top);
    }

    /// Sets the default ACL of a directory, unless it has one. Does nothing on a file system without ACLs.
    private static void addDefaultList(Path top) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            long path = arena.allocateFrom(top.toString()).address();
            long name = arena.allocateFrom("system.posix_acl_default").address();
            if (NativeCalls.call(SystemCall.GETXATTR, path, name, 0, 0) != -NO_ATTRIBUTE) {
                return;
            }
            MemorySegment list =
                    MemorySegment.ofBuffer(AccessList.of(GROUP_WRITES).encode());
            long value = arena.allocate(list.byteSize()).copyFrom(list).address();
            long result = NativeCalls.call(SystemCall.SETXATTR, path, name, value, list.byteSize(), 0);
            if (result < 0) {
                throw new IOException("cannot set the default ACL of " + top + ": errno " + -result);
            }
        }
    }

    private static int mode(Path top) throws IOException {
        return (int) Files.getAttribute(top, "unix:mode", NOFOLLOW_LINKS) & MODE_BITS;
    }
}
