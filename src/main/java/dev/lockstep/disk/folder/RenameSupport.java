package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.linux.Errno;
import org.jspecify.annotations.Nullable;

/// Describes how files can be renamed from a staging directory into a folder.
public enum RenameSupport {
    /// Files can be renamed in every [RenameMode].
    FULL,
    /// Only a plain rename(2) works, as on most FUSE and network file systems.
    PLAIN,
    /// No rename works, although both directories are on the same mount. Either the directories are in different
    /// btrfs subvolumes, or the folder has a project quota.
    OTHER_PART,
    /// No rename works, because the two directories are on different mounts.
    OTHER_DEVICE;

    public boolean isPossible() {
        return this == FULL || this == PLAIN;
    }

    /// Tests which rename modes work, by renaming two temporary files to the reserved name [FolderRoot#PROBE] in
    /// `folder`. The files must really exist. For a missing file, btrfs, xfs and ext4 report "not found" before
    /// they check whether the rename is allowed.
    public static RenameSupport of(FolderRoot state, RelativePath staging, FolderRoot folder) throws FolderException {
        return of(state, staging, folder, FolderRoot.PROBE);
    }

    /// Tests which rename modes work inside a directory that has no staging directory yet. The test uses a
    /// temporary subdirectory.
    ///
    /// @throws FolderException if files cannot be created in the directory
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
                // If the source file is missing, the kernel fails with EXDEV only if the two mounts differ.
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
