/// Makes the folder durable at sync points, and repairs it after a crash or a power loss.
///
/// May use `catalog`, `catalog.records`, `content`, `content.read`, `folder`, `folder.metadata`, `index`,
/// `materialize`, `owners`, `reconcile`, `replica.core`, `scan`, `scan.compare`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.recovery;

import org.jspecify.annotations.NullMarked;
