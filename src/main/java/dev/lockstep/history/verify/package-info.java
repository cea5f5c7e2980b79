/// Checks that all nodes have the same files. It contains the barriers behind `lockstep sync`, the comparisons of
/// catalogs and folders, and the scrub that reads all contents to find damage. A check is started by a user, a
/// peer or a timer. It returns a report, and the scrub and the periodic check also trigger repairs.
///
/// May use `catalog`, `consensus`, `folder`, `folder.metadata`, `index`, `linux`, `members`, `replica` and
/// `watch`.
@NullMarked
package dev.lockstep.history.verify;

import org.jspecify.annotations.NullMarked;
