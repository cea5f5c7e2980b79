/// One folder on one node: the control loop that owns it. In: hints from the watch, applied commits, finished reads
/// and transfers. Out: scans, proposals and placed files, in the right order and never two at once for one path. All
/// decisions are made on one thread; slow reading and transfer run elsewhere and report back.
///
/// May use `catalog`, `content`, `content.chunks`, `folder`, `ignore`, `index`, `materialize`, `order`, `owners`,
/// `propose`, `reconcile`, `replica.core`, `replica.inbound`, `replica.outbound`, `replica.recovery`, `scan`,
/// `scan.compare`, `scan.observed`, `transfer` and `watch`.
@NullMarked
package dev.lockstep.replication.replica;

import org.jspecify.annotations.NullMarked;
