/// Turns local changes into proposals, and records their outcomes in the folder index.
///
/// May use `catalog`, `catalog.records`, `content`, `folder`, `folder.metadata`, `ignore`, `index`,
/// `materialize`, `order`, `owners`, `propose`, `reconcile`, `replica.core`, `replica.recovery`, `scan`,
/// `scan.compare`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.outbound;

import org.jspecify.annotations.NullMarked;
