/// Returns a directory or the whole folder to an earlier point in time. Given a path and a log index, this
/// package first reports what would change. It then proposes ordinary new revisions, so a rewind can itself be
/// undone.
///
/// May use `catalog`, `catalog.records`, `content`, `edit`, `index`, `members`, `query`, `replica` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.rewind;

import org.jspecify.annotations.NullMarked;
