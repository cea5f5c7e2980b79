package dev.lockstep.replication.scan.observed;

import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;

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

    /// @param dirty receives each file whose scanned state changes
    public static ObservedFolder of(
            FolderRoot root, FolderIndex index, Owners owners, DirtySet dirty, HeapBounds bounds) {
        return new ObservedFolder(
                root,
                index,
                new Observation(index, dirty.files(), bounds),
                owners,
                new FolderRules(root),
                new DeletionGuard(root, index),
                new ProposedFiles());
    }
}
