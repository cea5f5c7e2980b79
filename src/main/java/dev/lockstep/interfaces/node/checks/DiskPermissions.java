package dev.lockstep.interfaces.node.checks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.PathBytes;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.LocalUsers;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Compares and copies the permissions of files and directories anywhere on this machine, including their access
/// control lists. All paths must be absolute, must not be `/` itself, and must not pass through a symlink.
public final class DiskPermissions implements AutoCloseable {
    private final FolderRoot machine;
    private final LocalUsers users = new LocalUsers(System::nanoTime);

    public DiskPermissions() throws IOException {
        this.machine = NativeFolderRoot.open(Path.of("/"));
    }

    /// Returns whether the permissions of `above` lock a user out of `directory`. This is the case if the user
    /// may list or enter `directory`, but may not enter `above`.
    public boolean isBarrier(Path above, Path directory) throws IOException {
        Stamp open = stamp(directory);
        Stamp closed = stamp(above);
        return users.isAnybodyOnlyIn(open, LocalUsers.READ, closed, LocalUsers.SEARCH)
                || users.isAnybodyOnlyIn(open, LocalUsers.SEARCH, closed, LocalUsers.SEARCH);
    }

    /// Returns whether some user may read or enter the path `one`, but not the path `other`. Both paths must be
    /// of the same file type.
    public boolean isMorePermissive(Path one, Path other) throws IOException {
        Stamp open = stamp(one);
        Stamp closed = stamp(other);
        return (open.kind() != Kind.SYMLINK && users.isAnybodyOnlyIn(open, LocalUsers.READ, closed, LocalUsers.READ))
                || (open.kind() == Kind.DIRECTORY
                        && users.isAnybodyOnlyIn(open, LocalUsers.SEARCH, closed, LocalUsers.SEARCH));
    }

    /// Copies the permission bits and the access control lists from one file or directory to another.
    ///
    /// @return false if the file system of `to` cannot store access control lists, so that `to` received fewer
    ///     permissions
    public boolean copy(Path from, Path to) throws IOException {
        return LocalUsers.allowLike(stamp(from), machine.rights(inMachine(to), stamp(to)));
    }

    private Stamp stamp(Path path) throws IOException {
        Stamp stamp = machine.statWithLists(inMachine(path));
        if (stamp == null) {
            throw new NoSuchFileException(path.toString());
        }
        return stamp;
    }

    private static RelativePath inMachine(Path path) {
        Bytes bytes = PathBytes.of(path);
        int end = bytes.at(bytes.size() - 1) == '/' ? bytes.size() - 1 : bytes.size();
        return RelativePath.of(bytes.slice(1, end));
    }

    @Override
    public void close() {
        machine.close();
    }
}
