/// The control loop that keeps one folder on one node in sync with the catalog. In: inotify events (hints),
/// applied commits, and the results of reads and transfers. Out: scans, proposals, and files written to the
/// folder, in the right order and never two at the same time for one path. One thread makes all decisions. Slow
/// reads and transfers run on other threads and report their results to that thread.
///
/// This package connects the parts of the loop, schedules scans and reconciliation, and answers requests from
/// other threads, such as `lockstep sync` barriers and status queries. Four subpackages do the rest:
///
/// - `core` holds the state that all parts share, above all the pending local and remote changes.
/// - `outbound` turns local changes into proposals. Its description explains why a saved file may have to wait.
/// - `inbound` fetches the contents of committed changes and writes them to the folder.
/// - `recovery` makes the folder durable at checkpoints ("sync points"), and repairs it after a crash or a power
///   loss.
///
/// Start reading at `FolderReplica.turnOrder`, which lists the parts in the order in which the loop runs them.
/// Then read `Planning`. It makes a plan (a three-way merge of catalog, folder index and disk), and passes that
/// plan to `inbound.Steps` and to `outbound.ProposalGate`.
///
/// May use `catalog`, `catalog.records`, `content`, `content.chunks`, `content.read`, `folder`,
/// `folder.metadata`, `ignore`, `index`, `kind`, `materialize`, `order`, `owners`, `propose`, `reconcile`,
/// `replica.core`, `replica.database`, `replica.inbound`, `replica.outbound`, `replica.recovery`, `scan`,
/// `scan.compare`, `scan.observed`, `transfer` and `watch`.
@NullMarked
package dev.lockstep.replication.replica;

import org.jspecify.annotations.NullMarked;
