/// Keeps, repairs and prunes old contents. In: the catalog's records, and the contents that each server holds. Out:
/// copies until a majority holds each content (anti-entropy), and removals beyond the retention.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.space`, `index`, `query`, `replica` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.retention;

import org.jspecify.annotations.NullMarked;
