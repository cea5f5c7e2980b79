package dev.lockstep.disk.folder;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;

/// Renames files into the folder and within it, using the modes of renameat2(2). Most FUSE and network file
/// systems do not support these modes, so this class falls back to the closest alternative calls.
///
/// The fallbacks use temporary paths outside the folder. Only this node uses these paths, so a plain rename to
/// such a path cannot replace another program's file.
public final class Renames {
    private Renames() {}

    /// Moves a user's file back into the folder. The file gets the given path, or another name in the same
    /// directory.
    public interface Owner {
        void giveBack(Location file, RelativePath path) throws IOException;
    }

    /// Moves one of the node's temporary files to an unused name in the folder.
    ///
    /// @return false if the file system does not support `NO_REPLACE`, so that a fallback was used
    /// @throws FolderException [Errno#EXISTS] if the name is taken
    public static boolean toFree(Location hidden, Location to) throws FolderException {
        try {
            joining(hidden, to, RenameMode.NO_REPLACE);
            return true;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.UNSUPPORTED);
            if (kind(hidden) == Kind.DIRECTORY) {
                overNothing(hidden, to);
            } else {
                link(hidden, to);
            }
            return false;
        }
    }

    /// Moves a file by calling link(2), which never replaces the target, and then removing the temporary name. In
    /// between, the file has both names.
    private static void link(Location hidden, Location to) throws FolderException {
        try {
            hidden.root().link(hidden.path(), to.root(), to.path());
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.PERMISSION, Errno.UNSUPPORTED);
            // The file system does not support hard links (exFAT, for example). This fallback has a race: if a
            // program creates the target between the existence check and the rename, that program's file is
            // overwritten.
            overNothing(hidden, to);
            return;
        }
        hidden.root().unlink(hidden.path());
    }

    /// Renames an entry after checking that the target does not exist. If a program creates a directory at the
    /// target after the check, that directory is replaced only if it is still empty.
    private static void overNothing(Location from, Location to) throws FolderException {
        if (to.root().stat(to.path()) != null) {
            throw FolderException.of(Errno.EXISTS, "rename to", to.path());
        }
        from.root().rename(from.path(), to.root(), to.path(), RenameMode.REPLACE);
    }

    /// Moves an entry of the folder to an unused path, which may be inside or outside the folder.
    ///
    /// @param between finds an unused path outside the folder, to which a file can be moved temporarily
    /// @throws FolderException [Errno#EXISTS] if the path is taken
    public static void move(Location from, Location to, Io.Supplier<Location> between) throws IOException {
        try {
            from.root().rename(from.path(), to.root(), to.path(), RenameMode.NO_REPLACE);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.UNSUPPORTED);
            if (!from.isInFolder()) {
                toFree(from, to);
            } else if (!to.isInFolder() || kind(from) == Kind.DIRECTORY) {
                overNothing(from, to);
            } else {
                // Move the file to a temporary name first. Linking the file directly to the target would be
                // unsafe: a program could save a new file under the old name just before that name is unlinked.
                Location hidden = between.get();
                from.root().rename(from.path(), hidden.root(), hidden.path(), RenameMode.REPLACE);
                try {
                    toFree(hidden, to);
                } catch (FolderException taken) {
                    toFree(hidden, from);
                    throw taken;
                }
            }
        }
    }

    /// Swaps a file in the folder with one of the node's temporary files. If the file system cannot swap
    /// atomically, the name in the folder briefly does not exist. A plain rename over the old file would avoid
    /// that gap, but could destroy a file that a program has just saved there.
    ///
    /// @param unused finds an unused temporary path outside the folder
    /// @param owner moves the old file back into the folder if the swap fails. This happens if a program creates
    ///     a file with the same name during the gap
    /// @return whether a single rename has swapped the files
    public static boolean exchange(Location shown, Location hidden, Io.Supplier<Location> unused, Owner owner)
            throws IOException {
        try {
            // With this order of arguments, the last inotify event for the name is MOVED_TO and not MOVED_FROM.
            exchange(shown, hidden);
            return true;
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.UNSUPPORTED);
            Location between = unused.get();
            shown.root().rename(shown.path(), between.root(), between.path(), RenameMode.REPLACE);
            try {
                toFree(hidden, shown);
            } catch (FolderException taken) {
                owner.giveBack(between, shown.path());
                throw taken;
            }
            between.root().rename(between.path(), hidden.root(), hidden.path(), RenameMode.REPLACE);
            return false;
        }
    }

    private static void exchange(Location shown, Location hidden) throws FolderException {
        try {
            shown.root().rename(shown.path(), hidden.root(), hidden.path(), RenameMode.EXCHANGE);
        } catch (FolderException refused) {
            if (!joinsQuota(refused, hidden, shown)) {
                throw refused;
            }
            shown.root().rename(shown.path(), hidden.root(), hidden.path(), RenameMode.EXCHANGE);
        }
    }

    private static void joining(Location hidden, Location to, RenameMode mode) throws FolderException {
        try {
            hidden.root().rename(hidden.path(), to.root(), to.path(), mode);
        } catch (FolderException refused) {
            if (!joinsQuota(refused, hidden, to)) {
                throw refused;
            }
            hidden.root().rename(hidden.path(), to.root(), to.path(), mode);
        }
    }

    /// Handles a rename that may have failed because the target directory has a project quota. Assigns the file
    /// to that quota, and returns true if the file's quota has changed. The caller can then retry the rename.
    private static boolean joinsQuota(FolderException refused, Location hidden, Location to) throws FolderException {
        return refused.errno() == Errno.OTHER_DEVICE
                && hidden.root().joinQuota(hidden.path(), to.root(), to.path().parent());
    }

    private static Kind kind(Location at) throws FolderException {
        Stamp stamp = at.root().stat(at.path());
        if (stamp == null) {
            throw FolderException.of(Errno.NOT_FOUND, "rename", at.path());
        }
        return stamp.kind();
    }
}
