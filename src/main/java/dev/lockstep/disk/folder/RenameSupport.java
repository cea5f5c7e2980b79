package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.linux.Errno;
import org.jspecify.annotations.Nullable;

/// Whether files can be renamed from a staging directory into a folder.
public enum RenameSupport {
    /// In every [RenameMode].
    FULL,
    /// By rename(2) only, as on most FUSE and network file systems.
    PLAIN,
    /// Not at all: the two are on one mount, but in two btrfs subvolumes, or the folder has a quota of its own.
    OTHER_PART,
    /// Not at all: the two are on different mounts.
    OTHER_DEVICE;

    public boolean isPossible() {
        return this == FULL || this == PLAIN;
    }

    /// Tests this with two short-lived files, one of them under the reserved name [FolderRoot#PROBE] in `folder`:
    /// btrfs, xfs and ext4 look at the file before they refuse.
    public static RenameSupport of(FolderRoot state, RelativePath staging, FolderRoot folder) throws FolderException {
        return of(state, staging, folder, FolderRoot.PROBE);
    }

    /// Tests this within a directory that nothing has been staged for, in a short-lived directory.
    ///
    /// @throws FolderException if no files can be made there
    public static RenameSupport within(FolderRoot folder) throws FolderException {
        if (folder.stat(FolderRoot.PROBE) == null) {
            folder.mkdir(FolderRoot.PROBE, 0700);
        }
        try {
            return of(folder, FolderRoot.PROBE, folder, FolderRoot.PROBE.child(Name.of("placed")));
        } finally {
            folder.rmdir(FolderRoot.PROBE);
        }
    }

    private static RenameSupport of(FolderRoot state, RelativePath staging, FolderRoot folder, RelativePath target)
            throws FolderException {
        RelativePath first = staging.child(Name.of("probe-" + Long.toHexString(System.nanoTime())));
        RelativePath second = first.parent().child(Name.of(first.name() + "-b"));
        try {
            removeIfThere(folder, target);
            state.createExclusive(first, 0600).close();
            state.createExclusive(second, 0600).close();
            Errno refusal = refusal(state, first, folder, target, RenameMode.NO_REPLACE);
            if (refusal == Errno.OTHER_DEVICE) {
                removeIfThere(state, first);
                // For a missing file, the kernel compares only the mounts.
                boolean isOneMount = refusal(state, first, folder, target, RenameMode.NO_REPLACE) == Errno.NOT_FOUND;
                return isOneMount ? OTHER_PART : OTHER_DEVICE;
            }
            if (refusal == null) {
                refusal = refusal(state, second, folder, target, RenameMode.EXCHANGE);
            }
            return refusal == Errno.OTHER_DEVICE ? OTHER_PART : refusal == Errno.UNSUPPORTED ? PLAIN : FULL;
        } finally {
            removeIfThere(state, first);
            removeIfThere(state, second);
            removeIfThere(folder, target);
        }
    }

    private static @Nullable Errno refusal(
            FolderRoot state, RelativePath file, FolderRoot folder, RelativePath target, RenameMode mode) {
        try {
            state.rename(file, folder, target, mode);
            return null;
        } catch (FolderException refused) {
            return refused.errno();
        }
    }

    private static void removeIfThere(FolderRoot root, RelativePath probe) throws FolderException {
        if (root.stat(probe) != null) {
            root.unlink(probe);
        }
    }
}
