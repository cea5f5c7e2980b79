/// Makes the folder durable at checkpoints called sync points, and repairs the folder after a crash or a power
/// loss. In: how the previous run ended, and the files that it left on disk. Out: sync points, and corrected
/// index records that make reconciliation replace damaged files.
///
/// Start reading at [Recovery]. [SyncPoints] makes the checkpoints, and [AfterPowerLoss] decides what happens to
/// each file that was written after the last checkpoint. [FolderAge] detects a folder that was restored to an
/// older state. docs/guarantees.md describes the same behavior for administrators.
///
/// May use `catalog`, `catalog.records`, `content`, `content.read`, `folder`, `folder.metadata`, `index`,
/// `kind`, `materialize`, `owners`, `reconcile`, `replica.core`, `scan`, `scan.compare`, `scan.observed` and
/// `transfer`.
@NullMarked
package dev.lockstep.replication.replica.recovery;

import org.jspecify.annotations.NullMarked;
