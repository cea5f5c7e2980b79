/// Checks that all nodes have the same files. This package implements `lockstep sync`, the comparisons of
/// catalogs and folders, and the scrub, which reads all file contents to find damage. A user, a peer or a timer
/// starts a check, and the check returns a report. The scrub and the periodic check also trigger repairs.
///
/// May use `catalog`, `consensus`, `folder`, `folder.metadata`, `index`, `linux`, `members`, `replica`, `sqlite` and
/// `watch`.
@NullMarked
package dev.lockstep.history.verify;

import org.jspecify.annotations.NullMarked;
