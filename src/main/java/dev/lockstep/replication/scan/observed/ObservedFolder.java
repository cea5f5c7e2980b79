package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.ProposedFiles;
import org.jspecify.annotations.Nullable;

/// The folder as the control loop sees it, together with the rules that a scan applies to its files.
///
/// @param rules the ignore rules; the scan skips new files that match them
/// @param undecided the files that have a pending proposal
public record ObservedFolder(
        FolderRoot root,
        FolderIndex index,
        Observation observation,
        Owners owners,
        FolderRules rules,
        DeletionGuard guard,
        ProposedFiles undecided) {
    /// Returns null if the path does not exist or cannot be read. The scan of the path reports such an error.
    public @Nullable Stamp stat(RelativePath path) {
        return Io.orNull(() -> root.stat(path));
    }
}
