package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.MovedContents;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameSupport;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.replication.watch.Echo;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// The directory that contains a node's staged files (new file contents that are not in the folder yet) and old
/// file versions. The node moves these files into and out of the folder by renaming them. The files are stored in
/// the state directory if renames between the state directory and the folder are possible. Otherwise they are
/// stored in the directory [FolderRoot#HIDDEN] inside the folder, and the old versions then move on to the state
/// directory (see `OuterHistory`).
///
/// @param root the state directory or the folder
record StagingDirectory(FolderRoot root, RelativePath directory) {
    /// Chooses the staging directory. The node normally keeps the directory from its previous run. If files can
    /// no longer be renamed from that directory into the folder, the node chooses a new directory, and
    /// [#takeFrom] moves the files there.
    ///
    /// @throws StartRefused if the files would have to be moved from another disk, which may take a long time
    static StagingDirectory of(NodeConfig config, FolderRoot folder, FolderRoot home) throws IOException, StartRefused {
        StagingDirectory inFolder = new StagingDirectory(folder, FolderRoot.HIDDEN);
        Stamp hidden = folder.stat(FolderRoot.HIDDEN);
        if (hidden != null && hidden.kind() == Kind.DIRECTORY) {
            return inFolder;
        }
        boolean isUsed = home.stat(ContentStore.STAGED) != null;
        RenameSupport support = RenameSupport.of(home, isUsed ? ContentStore.STAGED : RelativePath.ROOT, folder);
        if (isUsed && support == RenameSupport.OTHER_DEVICE) {
            throw new StartRefused("the folder " + config.folder() + " was moved to another file system without its"
                    + " state directory " + config.state() + "; move the staged files and the history with this"
                    + " command: "
                    + FolderMarker.moveIn(config.folder(), config.state()));
        }
        return support.isPossible() ? new StagingDirectory(home, RelativePath.ROOT) : inFolder;
    }

    RelativePath staged() {
        return directory.child(ContentStore.STAGED.name());
    }

    RelativePath historic() {
        return directory.child(ContentStore.HISTORY.name());
    }

    List<RelativePath> directories() {
        return List.of(directory, staged(), historic());
    }

    /// Moves the files that an earlier run has staged in the state directory to this directory.
    void takeFrom(FolderRoot home) throws IOException {
        if (!root.equals(home)) {
            MovedContents.move(home, ContentStore.STAGED, root, staged());
        }
    }

    /// Returns the history in the state directory if this directory is inside the folder, and creates it.
    Optional<Location> outerHistory(FolderRoot home) throws IOException {
        if (root.equals(home)) {
            return Optional.empty();
        }
        if (home.stat(ContentStore.HISTORY) == null) {
            home.mkdir(ContentStore.HISTORY, 0700);
            home.fsyncDirectory(RelativePath.ROOT);
        }
        return Optional.of(new Location(home, ContentStore.HISTORY, false));
    }

    /// Prints a warning if the file system of the folder cannot exchange two files atomically.
    void warnIfNotAtomic(FolderRoot folder, Consumer<String> tell) throws IOException {
        try {
            if (RenameSupport.of(root, staged(), folder) == RenameSupport.PLAIN) {
                tell.accept("the file system of " + folder.location() + " cannot exchange two files atomically, so a"
                        + " file is briefly missing while this node replaces it with a newer version");
            }
        } catch (FolderException refused) {
            // The test needs temporary files. A full disk must not prevent the start.
            refused.rethrowUnless(Errno.NO_SPACE);
        }
    }

    Echo echo() {
        return new Echo(
                root.location().resolve(staged().toString()), StagedName::isOfNewEntry, StagedName::isOfDeletedEntry);
    }
}
