package dev.lockstep.replication.scan.observed;

import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;

/// The folder as the control loop sees it, with the rules by which a scan judges its files.
///
/// @param rules     new files that match are not entered into the observation
/// @param undecided files with a proposal under way
public record ObservedFolder(
        FolderRoot root,
        FolderIndex index,
        Observation observation,
        Owners owners,
        FolderRules rules,
        DeletionGuard guard,
        ProposedFiles undecided) {

    /// @param dirty receives the files whose observation changes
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
