/// Takes committed changes from the catalog, fetches their contents and writes them to the folder.
///
/// May use `catalog`, `content`, `content.space`, `folder.metadata`, `ignore`, `index`, `materialize`, `order`,
/// `reconcile`, `replica.core`, `replica.outbound`, `scan`, `scan.compare`, `scan.observed` and `transfer`.
@NullMarked
package dev.lockstep.replication.replica.inbound;

import org.jspecify.annotations.NullMarked;
