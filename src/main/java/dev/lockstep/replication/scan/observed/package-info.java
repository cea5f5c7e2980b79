/// The state of the folder as the scan has observed it, and the rules that the scan applies to its files.
///
/// May use `folder`, `folder.metadata`, `ignore`, `index`, `order`, `owners` and `reconcile`.
@NullMarked
package dev.lockstep.replication.scan.observed;

import org.jspecify.annotations.NullMarked;
