package dev.lockstep.disk.content;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Moves the files of the staging or history directory to another directory, by copying and then deleting them.
/// This is needed if rename(2) does not work, for example between btrfs subvolumes. The move is idempotent, so it
/// can be repeated after a crash.
public final class MovedContents {
    private static final int PERMISSIONS = 0777;

    private MovedContents() {}

    /// Moves all files and symlinks from the directory `source` to the directory `target`. The copies are durable
    /// when this method returns. Does nothing if `source` does not exist.
    public static void move(FolderRoot from, RelativePath source, FolderRoot to, RelativePath target)
            throws IOException {
        if (from.stat(source) == null) {
            return;
        }
        from.forEachItem(source, item -> {
            Stamp stamp = movable(from, source, item);
            if (stamp != null && stamp.kind() == Kind.FILE) {
                copy(from, source.child(item.name()), stamp, to, target.child(item.name()));
            } else if (stamp != null) {
                to.unlinkIfThere(target.child(item.name()));
                to.symlink(from.readlink(source.child(item.name())), target.child(item.name()));
            }
            return true;
        });
        to.syncfs();
        from.forEachItem(source, item -> {
            if (movable(from, source, item) != null && to.stat(target.child(item.name())) != null) {
                from.unlink(source.child(item.name()));
            }
            return true;
        });
        try {
            from.rmdir(source);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_EMPTY);
        }
    }

    /// Returns the stat data of a regular file or symlink, or null for any other item.
    private static @Nullable Stamp movable(FolderRoot from, RelativePath source, DirectoryItem item)
            throws FolderException {
        Stamp stamp = item.isNameable() ? from.stat(source.child(item.name())) : null;
        return stamp != null && (stamp.kind() == Kind.FILE || stamp.kind() == Kind.SYMLINK) ? stamp : null;
    }

    private static void copy(FolderRoot from, RelativePath source, Stamp stamp, FolderRoot to, RelativePath target)
            throws FolderException {
        if (to.stat(target) != null) {
            return;
        }
        RelativePath part = target.parent().child(Name.of(Staging.PART + "moved"));
        if (to.stat(part) != null) {
            to.unlink(part);
        }
        try (FileHandle old = from.openRead(source);
                FileHandle made = to.createExclusive(part, stamp.mode() & PERMISSIONS)) {
            long _ = old.copyTo(made, stamp.sizeBytes());
            made.setMtime(stamp.mtimeNanos());
        }
        to.rename(part, to, target, RenameMode.REPLACE);
    }
}
