/// Turns local changes into proposals, and records their outcomes in the folder index. In: plain local changes, the
/// steps of a reconciliation plan that propose changes, changes requested through the API, and applied commits. Out:
/// proposals, copies of large files for a majority of the voters, and updated index records.
///
/// ## Why is a saved file not committed yet?
///
/// The state of a change is a `LocalChange`, which `lockstep status PATH` describes. `HoldReason` explains each reason
/// for which a change can be held back. A saved file passes these stages:
///
/// 1. **Scan.** `Scans` debounces the event and reads the file, unless `Scanning` applies backpressure.
/// 2. **Plan.** `Reconciler` creates a step that proposes the change. [ProposingRuns] takes a plain change past this
///    stage and the ordering rules, if no earlier file is waiting.
/// 3. **Check.** [LocalChangeFacts], [ProposalChecks] and [OlderDisks] collect the reasons to wait, and
///    [ContentCopies] copies a file larger than 32 KiB to a majority of the voters.
/// 4. **Order.** [ProposalGate] asks `OrderRules` for the verdict, and passes allowed changes to [OpenProposals].
/// 5. **Commit.** The change waits in [QueuedChanges] and [SentProposals]. [Outcomes] then updates the folder index.
///    On a reader, [LocalChangePolicy] reverts the change instead.
///
/// May use `catalog`, `catalog.records`, `content`, `content.read`, `folder`, `folder.metadata`, `ignore`,
/// `index`, `kind`, `materialize`, `order`, `owners`, `propose`, `reconcile`, `replica.core`,
/// `replica.recovery`, `scan`, `scan.compare`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.outbound;

import org.jspecify.annotations.NullMarked;
