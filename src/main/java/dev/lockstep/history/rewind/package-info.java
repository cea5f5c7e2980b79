/// Returns a directory or the whole folder to an earlier moment. In: a path and a log index. Out: a plan, then
/// ordinary new revisions, so that a rewind can itself be undone.
///
/// May use `catalog`, `catalog.records`, `content`, `edit`, `index`, `query`, `replica` and `transfer`.
@NullMarked
package dev.lockstep.history.rewind;

import org.jspecify.annotations.NullMarked;
