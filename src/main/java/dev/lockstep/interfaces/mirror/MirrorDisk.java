package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoredPaths;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The two directories of a mirror, which are on the same file system. No operation on them follows a symlink.
///
/// @param folder the copy that applications read
/// @param state the mirror's private directory
/// @param excluded the paths that the mirror neither copies nor changes
/// @param hidden present if the private directory is inside the copy
public record MirrorDisk(FolderRoot folder, FolderRoot state, IgnoredPaths excluded, Optional<HiddenState> hidden) {
    /// Above this number of paths, syncing the whole file system is faster than syncing each path.
    private static final int SYNCED_SINGLY_MAX = 16;

    /// Describes a mirror whose private directory is outside the copy.
    public MirrorDisk(FolderRoot folder, FolderRoot state, IgnoredPaths excluded) {
        this(folder, state, excluded, Optional.empty());
    }

    /// Returns the stat data of an entry of the copy, or null if it does not exist or its name is invalid here.
    @Nullable
    Stamp find(RelativePath path) throws FolderException {
        try {
            return folder.stat(path);
        } catch (FolderException failure) {
            failure.rethrowUnless(Errno.UNSUPPORTED, Errno.NAME_TOO_LONG, Errno.INVALID_NAME);
            return null;
        }
    }

    /// Returns whether an entry has the owner and the group of the private directory, in which entries are
    /// created.
    boolean isOwn(Stamp found) throws FolderException {
        Stamp own = state.stat(RelativePath.ROOT);
        return own != null && own.owner() == found.owner() && own.group() == found.group();
    }

    boolean isExcluded(RelativePath path, MirrorEntry entry) {
        return excluded.isIgnored(path, entry.isDirectory());
    }

    boolean isExcluded(RelativePath path, @Nullable Stamp found) {
        return found != null && excluded.isIgnored(path, found.kind() == Kind.DIRECTORY);
    }

    /// Returns whether an entry of the copy has this content. This reads the file.
    boolean has(RelativePath path, Stamp found, Content content) throws IOException {
        return !(content instanceof Content.File file && file.sizeBytes() != found.sizeBytes())
                && content(folder, path, found).equals(Optional.of(content));
    }

    /// Reads the content of a file or symlink. The result is empty for other entries and for unreadable files.
    static Optional<Content> content(FolderRoot root, RelativePath path, Stamp found) throws IOException {
        if (found.kind() != Kind.FILE) {
            return found.kind() == Kind.SYMLINK
                    ? Optional.of(new Content.Symlink(root.readlink(path)))
                    : Optional.empty();
        }
        try (FileHandle file = root.openRead(path)) {
            return Optional.of(new Content.File(FileDigests.of(file, found.sizeBytes()), found.sizeBytes()));
        } catch (FolderException unreadable) {
            return Optional.empty();
        }
    }

    static List<Name> names(FolderRoot root, RelativePath directory) throws IOException {
        return root.list(directory).stream()
                .filter(DirectoryItem::isNameable)
                .map(DirectoryItem::name)
                .toList();
    }

    /// Creates a directory in the private directory, with its parents, unless it exists.
    void createPrivate(RelativePath directory) throws IOException {
        createPrivate(state, directory);
    }

    static void createPrivate(FolderRoot root, RelativePath directory) throws IOException {
        if (root.stat(directory) == null) {
            createPrivate(root, directory.parent());
            root.mkdir(directory, 0700);
        }
    }

    /// Recursively deletes a path in the private directory, if it exists.
    void deletePrivate(RelativePath path) throws IOException {
        Stamp found = state.stat(path);
        if (found != null && found.kind() == Kind.DIRECTORY) {
            for (Name name : names(state, path)) {
                deletePrivate(path.child(name));
            }
            state.rmdir(path);
        } else if (found != null) {
            state.unlink(path);
        }
    }

    /// Makes files and directories durable. A symlink becomes durable with its directory.
    static void sync(FolderRoot root, Collection<RelativePath> paths) throws IOException {
        if (paths.size() > SYNCED_SINGLY_MAX) {
            root.syncfs();
            return;
        }
        for (RelativePath path : paths) {
            Stamp found = root.stat(path);
            if (found != null && found.kind() == Kind.DIRECTORY) {
                root.fsyncDirectory(path);
            } else if (found != null && found.kind() == Kind.FILE) {
                try (FileHandle file = root.openRead(path)) {
                    file.fsync();
                }
            }
        }
    }
}
