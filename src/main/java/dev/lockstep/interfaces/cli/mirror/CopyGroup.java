package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.Objects;

/// The group that the entries of the copy get, on which their modes depend. A file in the private directory names
/// the group for which the recorded modes were computed. If it names another one, or is missing as after version
/// 1.2, the mirror has to list the directory again. Not thread-safe.
final class CopyGroup {
    private static final String FILE = CopyMode.FILE + "-group";
    private static final int SETGID = 02000;

    private final Path file;
    private final String name;
    private boolean isApplied;

    CopyGroup(FolderRoot state) throws IOException {
        // Entries are created in the private directory. If the process has another group than that directory, older
        // and newer entries differ, so no group may be relied on.
        Stamp directory = Objects.requireNonNull(state.stat(RelativePath.ROOT));
        boolean isCertain = (directory.mode() & SETGID) != 0
                || state.ownedByProcess(directory).group() == directory.group();
        this.name = isCertain
                ? Files.readAttributes(state.location(), PosixFileAttributes.class)
                        .group()
                        .getName()
                : "";
        this.file = state.location().resolve(FILE);
        this.isApplied =
                Files.exists(file) && Bytes.wrap(Files.readAllBytes(file)).equals(Bytes.utf8(name));
    }

    /// Returns the group's name, or an empty string if the entries may have different groups.
    String name() {
        return name;
    }

    boolean isApplied() {
        return isApplied;
    }

    /// Records that all entries have the modes for this group.
    void noteApplied() {
        if (!isApplied) {
            isApplied = true;
            try {
                new DurableFiles().write(file, Bytes.utf8(name));
            } catch (IOException full) {
                // The next start lists the directory again.
            }
        }
    }
}
