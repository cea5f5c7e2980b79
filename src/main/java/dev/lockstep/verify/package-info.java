/// Checks that all nodes have the same files: the barrier, comparisons of catalogs and folders, and reading all
/// contents again. In: a request of a user or a peer. Out: a report.
///
/// May use `catalog`, `cluster`, `consensus`, `folder`, `index`, `linux`, `replica` and `watch`.
@NullMarked
package dev.lockstep.verify;

import org.jspecify.annotations.NullMarked;
