/// Turns local changes into proposals, and records their outcomes in the folder index. In: the steps of a
/// reconciliation plan that propose changes, changes requested through the API, and applied commits. Out:
/// proposals, copies of large files for a majority of the voters, and updated index records.
///
/// ## Why is a saved file not committed yet?
///
/// `lockstep status PATH` shows the reason. `PathStates` builds that answer from the state of the scan and from
/// the changes that [ProposalGate] is holding back. The names in capitals below are values of `HoldReason`. A
/// saved file passes these stages:
///
/// 1. **Event.** `Scans` receives the inotify event. A closed file is queued for reading. A file that is still
///    open for writing is debounced until it has been quiet for 200 ms, for at most 2 s. A new file that is still
///    open waits until it has been quiet for 20 s, for at most 60 s. If the event was lost, the change waits for
///    the next full scan.
/// 2. **Read.** `Scanning` leaves files unread while too many changes are waiting to be proposed or committed
///    (backpressure). A large file is read in the background (`UNREAD`). `ChangingFiles` backs off from a file
///    that changes faster than it can be read.
/// 3. **Plan.** `Planning` makes no reconciliation plan until `FirstTurn` has started the work on the folder.
///    After a power loss, it also waits until `Recovery` has marked the damaged files. `Reconciler` creates no
///    step for a change that first needs its directory, a free name or the end of a scan (`NOT_PLANNED`, later
///    `STUCK`).
/// 4. **Checks.** [LocalChanges] holds back a change while the file's previous version or its directory is not
///    committed (`UNDECIDED`), or while proposals from before a restart have no outcome (`EARLIER_RUN`).
///    [ProposalChecks] holds back a new file until the ignore rules are known (`IGNORE_RULES`), and a change that
///    depends on a halted deletion or an unmounted disk (`HALTED`). It also holds back changes while an
///    application's log file is being rotated (`ROTATION`), and while one directory is being replaced by another
///    (`REPLACEMENT`). [OlderDisks] holds back every change while a disk is older than the folder index
///    (`HALTED`).
/// 5. **Copy.** [ContentCopies] copies a file larger than 32 KiB to a majority of the voters (`COPYING`). The
///    file is blocked if a majority does not have enough free space (`NO_SPACE`). A smaller file skips this
///    stage.
/// 6. **Order.** `OrderRules` makes a change wait for earlier changes that are held back (`EARLIER_FILE`,
///    `EARLIER_CHANGE`, `LINK_TARGET`, `ORDERED_DIRECTORY`). A change also waits while earlier changes may still
///    be unknown ([LocalChanges]: `UNCONFIRMED`, `UNSCANNED`), and a new file waits for a large deletion below
///    its directory ([PlannedChanges]: `BULK_DELETION`). [ProposalGate] collects the facts of stages 3 to 6, asks
///    `OrderRules` for the verdict, and passes the allowed changes to [OpenProposals].
/// 7. **Send.** The change stays in [QueuedChanges] until `Proposer` has an open session and capacity for another
///    proposal.
/// 8. **Commit.** The change stays in [SentProposals] until this node applies its commit, which requires a leader
///    and a quorum. [Outcomes] then updates the folder index. Stages 7 and 8 have no `HoldReason`, and the status
///    reports both as "was sent to the cluster and is not committed yet".
///
/// A reader (a receive-only node) normally does not propose its local changes: [LocalChangePolicy] reverts them,
/// and stages 7 and 8 do not happen.
///
/// May use `catalog`, `catalog.records`, `content`, `folder`, `folder.metadata`, `ignore`, `index`,
/// `materialize`, `order`, `owners`, `propose`, `reconcile`, `replica.core`, `replica.recovery`, `scan`,
/// `scan.compare`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.outbound;

import org.jspecify.annotations.NullMarked;
