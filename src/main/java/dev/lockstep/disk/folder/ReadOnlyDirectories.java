package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Creates, removes and renames entries in directories that are read-only even for their owner, such as module
/// caches with mode 0555. If the node runs as the owner, it makes the directory writable for the duration of the
/// operation.
final class ReadOnlyDirectories {
    private static final int WRITE_AND_SEARCH = 0300;

    private ReadOnlyDirectories() {}

    /// @param path the path of a directory that must be writable for the change
    /// @param later the path of the same directory after the change
    record Directory(NativeFolderRoot root, RelativePath path, NativeFolderRoot laterRoot, RelativePath later) {
        static Directory above(NativeFolderRoot root, RelativePath path) {
            return new Directory(root, path.parent(), root, path.parent());
        }
    }

    interface Operation {
        void run() throws FolderException;
    }

    /// Runs an operation that creates, removes or renames an entry. If permission is denied, makes the
    /// directories writable and tries once more.
    static void pass(Operation change, Supplier<List<Directory>> directories) throws FolderException {
        try {
            change.run();
        } catch (FolderException refused) {
            Map<Directory, Integer> opened = refused.errno() == Errno.PERMISSION ? open(directories.get()) : Map.of();
            if (opened.isEmpty()) {
                throw refused;
            }
            boolean isDone = false;
            try {
                change.run();
                isDone = true;
            } finally {
                for (Map.Entry<Directory, Integer> one : opened.entrySet()) {
                    Directory directory = one.getKey();
                    NativeFolderRoot root = isDone ? directory.laterRoot() : directory.root();
                    root.chmod(isDone ? directory.later() : directory.path(), one.getValue());
                }
            }
        }
    }

    private static Map<Directory, Integer> open(List<Directory> directories) throws FolderException {
        Map<Directory, Integer> opened = new LinkedHashMap<>();
        for (Directory directory : directories) {
            Stamp stamp = directory.path().isRoot() ? null : directory.root().stat(directory.path());
            int mode = stamp == null ? 0 : stamp.mode() & 0777;
            if (stamp != null && stamp.kind() == Kind.DIRECTORY && (mode & WRITE_AND_SEARCH) != WRITE_AND_SEARCH) {
                try {
                    directory.root().chmod(directory.path(), mode | WRITE_AND_SEARCH);
                    opened.putIfAbsent(directory, mode);
                } catch (FolderException foreign) {
                    // The directory remains read-only, so the second attempt will fail with the original error.
                }
            }
        }
        return opened;
    }
}
