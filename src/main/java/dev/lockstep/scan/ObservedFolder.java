package dev.lockstep.scan;

import dev.lockstep.folder.FolderRoot;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.owners.Owners;
import dev.lockstep.reconcile.ProposedFiles;
import dev.lockstep.reconcile.Reconciler.DirtySet;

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
