/// Writes committed changes to the folder, which the code calls "placing" them. In: applied commits, and the
/// steps of each reconciliation plan. Out: requests for file contents, changed files in the folder, and the
/// reasons why an entry is not in the folder yet.
///
/// [CommitIntake] adds each commit to the backlog. [PlacingRuns] places the plain changes in log order, and
/// [CatchUpRuns] the plain new entries of a large catch-up. For the others, [BacklogWindow] limits how much of the
/// backlog one plan covers, and [Steps] runs the steps of the plan in the order
/// that [PlacingOrder] allows. All ways end at [Placer]. [NeededContents] requests the missing file contents, and
/// [PlacementProblems] reports why a step has failed.
///
/// May use `catalog`, `catalog.records`, `content`, `content.space`, `folder.metadata`, `ignore`, `index`,
/// `kind`, `materialize`, `order`, `owners`, `reconcile`, `replica.core`, `replica.outbound`, `scan`,
/// `scan.compare`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.inbound;

import org.jspecify.annotations.NullMarked;
