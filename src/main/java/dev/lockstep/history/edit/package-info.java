/// Changes files on request: writes, renames, restores, and resolves conflicts. In: requests of users. Out: proposals
/// that no scan has made, which the log decides like any other.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `query`, `replica` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.edit;

import org.jspecify.annotations.NullMarked;
