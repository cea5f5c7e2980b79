/// Checks that all nodes have the same files: the barrier, comparisons of catalogs and folders, and reading all
/// contents again. In: a request of a user or a peer. Out: a report.
///
/// May use `catalog`, `consensus`, `folder`, `folder.metadata`, `index`, `linux`, `members`, `replica` and
/// `watch`.
@NullMarked
package dev.lockstep.history.verify;

import org.jspecify.annotations.NullMarked;
