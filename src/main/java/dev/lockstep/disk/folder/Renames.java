package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;

/// Renames files into and in the folder by the modes of renameat2(2), or by the next best calls where the file
/// system lacks them, as most FUSE and network file systems do. Private files, outside the folder, have names that
/// only this node uses: a plain rename to or from them replaces nothing.
public final class Renames {
    private Renames() {}

    /// Finds a free private name.
    public interface Between {
        Location find() throws IOException;
    }

    /// Returns a user's file to a path in the folder, or to a name beside it.
    public interface Owner {
        void giveBack(Location file, RelativePath path) throws IOException;
    }

    /// Gives a private file a name in the folder.
    ///
    /// @return false if the file system lacks the mode, and other calls were made
    /// @throws FolderException [Errno#EXISTS] if the name is taken
    public static boolean toFree(Location hidden, Location to) throws FolderException {
        try {
            joining(hidden, to, RenameMode.NO_REPLACE);
            return true;
        } catch (FolderException refused) {
            if (refused.errno() != Errno.UNSUPPORTED) {
                throw refused;
            }
            if (kind(hidden) == Kind.DIRECTORY) {
                overNothing(hidden, to);
            } else {
                link(hidden, to);
            }
            return false;
        }
    }

    /// link(2) never replaces a file. Until the private name is removed, the file has both.
    private static void link(Location hidden, Location to) throws FolderException {
        try {
            hidden.root().link(hidden.path(), to.root(), to.path());
        } catch (FolderException refused) {
            if (refused.errno() != Errno.PERMISSION && refused.errno() != Errno.UNSUPPORTED) {
                throw refused;
            }
            // There are no hard links, as on exFAT. Then a file that a program makes between the next two calls is
            // replaced.
            overNothing(hidden, to);
            return;
        }
        hidden.root().unlink(hidden.path());
    }

    /// Renames if the target is free. A directory that is made there meanwhile is replaced only while it is empty.
    private static void overNothing(Location from, Location to) throws FolderException {
        if (to.root().stat(to.path()) != null) {
            throw FolderException.of(Errno.EXISTS, "rename to", to.path());
        }
        from.root().rename(from.path(), to.root(), to.path(), RenameMode.REPLACE);
    }

    /// Moves an entry of the folder to a free path, which may be private.
    ///
    /// @throws FolderException [Errno#EXISTS] if the path is taken
    public static void move(Location from, Location to, Between between) throws IOException {
        try {
            from.root().rename(from.path(), to.root(), to.path(), RenameMode.NO_REPLACE);
        } catch (FolderException refused) {
            if (refused.errno() != Errno.UNSUPPORTED) {
                throw refused;
            }
            if (!from.isInFolder()) {
                toFree(from, to);
            } else if (!to.isInFolder() || kind(from) == Kind.DIRECTORY) {
                overNothing(from, to);
            } else {
                // Not linked first: removing the old name could then remove a file that a program has just saved.
                Location hidden = between.find();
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

    /// Exchanges a file in the folder with a private one. Without the mode, the name is free for a moment: a rename
    /// over the old file could replace another one that a program has just saved there.
    ///
    /// @param between a free private name
    /// @param owner   returns the old file to the folder if a program takes the name in that moment
    public static void exchange(Location shown, Location hidden, Location between, Owner owner) throws IOException {
        try {
            // In this direction the last event under the name is MOVED_TO, not MOVED_FROM.
            exchange(shown, hidden);
        } catch (FolderException refused) {
            if (refused.errno() != Errno.UNSUPPORTED) {
                throw refused;
            }
            shown.root().rename(shown.path(), between.root(), between.path(), RenameMode.REPLACE);
            try {
                toFree(hidden, shown);
            } catch (FolderException taken) {
                owner.giveBack(between, shown.path());
                throw taken;
            }
            between.root().rename(between.path(), hidden.root(), hidden.path(), RenameMode.REPLACE);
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

    /// Whether the rename failed because the target's directory has a quota of its own, which now counts the file.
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
