package dev.lockstep.replication.materialize;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Disk;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Resolves a [DiskName] to its current path in the folder.
public final class Locations {
    private final Disk disk;
    private final FolderRoot folder;

    public Locations(Disk disk, FolderRoot folder) {
        this.disk = disk;
        this.folder = folder;
    }

    public FolderRoot folder() {
        return folder;
    }

    /// Returns the location of the name, or null if a directory above it is missing.
    public @Nullable Location of(DiskName diskName) {
        RelativePath path = path(diskName);
        return path == null ? null : new Location(folder, path, true);
    }

    /// Returns the reason why nothing can be written under this name at present, or null if writing is possible.
    public @Nullable String obstacle(DiskName diskName) {
        boolean isReserved = FolderRoot.RESERVED.contains(diskName.name());
        RelativePath path = isReserved || folder.disks().reason() != null ? path(diskName) : null;
        if (path == null) {
            return null;
        }
        return isReserved && folder.disks().isReserved(folder, path)
                ? "Lockstep reserves this name at the top of each mounted disk"
                : folder.disks().reason(path);
    }

    /// Returns the path of the name, or null if a directory above it is missing.
    public @Nullable RelativePath path(DiskName diskName) {
        return disk.path(diskName);
    }

    /// Runs an action at the location of a name, and converts an I/O error into a [StepResult].
    StepResult act(DiskName diskName, Io.Function<Location, StepResult> action) {
        Location at = of(diskName);
        if (at == null) {
            return new StepResult.Changed(RelativePath.ROOT);
        }
        String obstacle = obstacle(diskName);
        return obstacle == null ? act(at, action) : new StepResult.Refused(at.path(), obstacle);
    }

    static StepResult act(Location at, Io.Function<Location, StepResult> action) {
        try {
            return action.apply(at);
        } catch (FolderException refused) {
            return switch (refused.errno()) {
                case EXISTS, NOT_FOUND, NOT_DIRECTORY, IS_DIRECTORY, NOT_REGULAR, LOOP ->
                    new StepResult.Changed(at.path());
                default -> new StepResult.Refused(at.path(), refused.code(), refused.reason());
            };
        } catch (IOException refused) {
            return new StepResult.Refused(at.path(), refused);
        }
    }

    /// Returns whether a directory contains only special files and files with unsupported names.
    static boolean holdsUnsupportedOnly(Location directory) throws IOException {
        for (DirectoryItem item : directory.root().list(directory.path())) {
            Stamp stamp =
                    item.isNameable() ? directory.root().stat(directory.path().child(item.name())) : null;
            if (stamp != null && stamp.kind() != Kind.SPECIAL) {
                return false;
            }
        }
        return true;
    }
}
