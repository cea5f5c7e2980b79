/// Holds the state of the folder as the scan has observed it ([Observation]), and the rules that apply to its
/// files ([FolderRules], [DeletionGuard]). In: the results of scans. Out: the state of the disk, as one input of
/// the three-way merge.
///
/// May use `folder`, `folder.metadata`, `ignore`, `index`, `order`, `owners` and `reconcile`.
@NullMarked
package dev.lockstep.replication.scan.observed;

import org.jspecify.annotations.NullMarked;
