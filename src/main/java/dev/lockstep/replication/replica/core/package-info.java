/// The state that all parts of the control loop share, above all the backlog, and the thread that runs the loop.
///
/// May use `catalog`, `catalog.records`, `catalog.store`, `content`, `content.space`, `folder`, `index`,
/// `materialize`, `order`, `propose`, `reconcile`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.core;

import org.jspecify.annotations.NullMarked;
